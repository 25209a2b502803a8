package io.tailrace.router.streams;

import java.util.Map;
import org.apache.kafka.streams.state.RocksDBConfigSetter;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.WriteBufferManager;

/**
 * Configures all RocksDB stores of the JVM to share one block cache and write buffer limit, so memory use does not grow
 * with the partition count.
 */
public final class BoundedRocksDbConfig implements RocksDBConfigSetter {

    private static final long BLOCK_CACHE_BYTES = 64L << 20;

    private static final long WRITE_BUFFER_BYTES = 32L << 20;

    private static final long MEMTABLE_BYTES = 4L << 20;

    /** Never closed, because the stores that share it are opened and closed with each rebalance. */
    private static final Cache CACHE = new LRUCache(BLOCK_CACHE_BYTES + WRITE_BUFFER_BYTES);

    private static final WriteBufferManager WRITE_BUFFER_MANAGER = new WriteBufferManager(WRITE_BUFFER_BYTES, CACHE);

    @Override
    public void setConfig(String storeName, Options options, Map<String, Object> configs) {
        BlockBasedTableConfig table = (BlockBasedTableConfig) options.tableFormatConfig();
        table.setBlockCache(CACHE);
        table.setCacheIndexAndFilterBlocks(true);
        options.setWriteBufferManager(WRITE_BUFFER_MANAGER);
        options.setWriteBufferSize(MEMTABLE_BYTES);
        options.setTableFormatConfig(table);
    }

    @Override
    public void close(String storeName, Options options) {
        // The cache and write buffers are shared, so there is nothing to close.
    }
}
