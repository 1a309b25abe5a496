# The job queue, and the rules by which a run reports. src/batch/publish makes libpvmjobs.a of both.
queue_lib = static_library('queue', files('queue.c'), include_directories: [batch_inc, pub_inc],
                           pic: true)
reports_lib = static_library('reports',
                             files('drains.c', 'publisher.c', 'run_report.c', 'tally.c'),
                             include_directories: [batch_inc, pub_inc], pic: true)
jobs_lib = static_library('jobs', 'failure_rule.c', 'job_ranges.c', 'stored_run.c', 'tenure.c',
                          include_directories: batch_inc,
                          link_whole: [queue_lib, reports_lib], pic: true)
jobs_dep = declare_dependency(link_with: [jobs_lib, wire_lib, base_lib],
                              include_directories: [batch_inc, pub_inc])
