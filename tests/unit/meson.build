# Mirrors src/: tests/unit/<group>/<layer>/<file>_test.c.
foreach layer : ['common/base', 'common/settings', 'common/wire', 'common/system', 'common/os',
                 'transport/link',
                 'transport/carry', 'transport/crypto', 'transport/shm', 'transport/share',
                 'transport/direct', 'transport/fabric', 'compute/resources', 'compute/pool',
                 'daemon/log', 'daemon/detect', 'daemon/core', 'daemon/deploy', 'daemon/pvmd',
                 'library/client', 'library/libpvm', 'library/team', 'mpi/datatype',
                 'mpi/matching', 'mpi/schedule',
                 'batch/jobs', 'batch/durable', 'batch/run', 'batch/runs',
                 'ui/health', 'ui/trc', 'ui/console', 'sim']
  subdir(layer)
endforeach
