import {resolve} from 'node:path';
import {Links, markdownOptions} from './markdown.js';
import {copyPages, sidebar} from './pages.js';

const repository = resolve(import.meta.dirname, '../..');
const pages = copyPages(repository, `${repository}/site/target/pages`);
const links = new Links(repository, pages, process.env.REPOSITORY_URL);

export default {
  title: 'Tailrace',
  description: 'A transactional outbox and job queue for PostgreSQL and Kafka',
  // Without this, a browser asks for an icon that does not exist.
  head: [['link', {rel: 'icon', href: 'data:,'}]],
  srcDir: 'target/pages',
  outDir: 'target/html',
  cacheDir: 'target/cache',
  markdown: markdownOptions(links),
  // VitePress's own check knows neither anchors nor links into the source.
  ignoreDeadLinks: true,
  buildEnd: () => links.check(),
  // The search index is one large file, which only a search loads.
  vite: {build: {chunkSizeWarningLimit: 3000}},
  themeConfig: {
    sidebar: sidebar(pages),
    outline: [2, 3],
    search: {
      provider: 'local',
      // VitePress sends these functions to the browser as text, so they can use nothing around them.
      options: {
        detailedView: true,
        miniSearch: {
          options: {
            // A name such as pool-size counts as a word, and so do its parts.
            tokenize: text => [...(text.match(/\w+(?:-\w+)+|[a-z]+(?:_\w+)+/gi) ?? []), ...(text.match(/[\p{L}\p{N}]+/gu) ?? [])],
            processTerm: term => {
              const word = term.toLowerCase();
              // The small words of a question say nothing about its subject.
              if (/^(a|an|and|are|can|do|does|for|how|i|in|is|it|my|of|on|should|the|to|up|use|using|we|what|when|where|which|why|with)$/.test(word)) return null;
              // The forms of a word find each other: retry and retries, schedule and scheduling, subscribe and subscription.
              const singular = word.replace(/(?<=..)ie[sd]$/, 'y').replace(/(?<=..[^isu])s$/, '');
              return singular.replace(/iption$/, 'ibe').replace(/(?<=....)(ation|at(e|ed|ing)|e|ed|ing)$/, '');
            },
          },
          searchOptions: {
            // A section need not have every word of a question, but each word that it has raises its rank.
            combineWith: 'OR',
            // These words fit any subject, so they count little. They stand here as processTerm leaves them.
            boostTerm: term => (/^(add|chang|configur|enabl|get|make|run|set|tailrac)$/.test(term) ? 0.2 : 1),
            // Only a long word may have a typing error, or "dead" would find "read".
            fuzzy: term => term.length > 5 && 0.2,
            // The guides come first, and the pages for maintainers or about older releases last.
            // The beginning of a page counts more than its sections.
            boostDocument: (id, term, {titles}) => {
              const weight = titles.length === 0 ? 2 : 1;
              if (/\/docs\/(start|concepts|use|run)\b/.test(id)) return 2 * weight;
              return /\/(design|verification|CHANGELOG|CONTRIBUTING)\b/.test(id) ? 0.4 * weight : weight;
            },
          },
        },
      },
    },
  },
};
