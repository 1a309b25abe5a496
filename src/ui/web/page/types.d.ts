// SPDX-License-Identifier: BSD-3-Clause
// The answers of pvmweb (answers.c). Most fields are those of pvm_inquire(3).
// Times are seconds on the server's monotonic clock, unless their name ends in _us.

interface Host {
  id: number; name: string; cpus: number; at: number; interval: number;
  state: "well" | "silent" | "lost" | "deleted";
  load?: number; ram_bytes?: number; ram_used_bytes?: number; gpus?: number; path?: string;
  role?: string; log?: string; dismissed?: number;
}

interface Task {
  id: number; task: string; name: string; host: string; memory_kib: number;
  state?: string; at?: number; cpu?: number; enrolled?: number; traced?: number; parent?: string;
  messages?: number; bytes?: number; bytes_to?: string; bytes_before?: string;
  run?: string; rank?: number; world?: number; world_size?: number;
  bytes_to_ranks?: string; ranks_before?: string;
  end?: "ended" | "failed" | "lost"; ended?: number; serial?: number;
  how?: string; user?: number; system?: number; dismissed?: number;
}

/** health/problems.h */
interface Problem {
  kind: string; key: string; title: string; text: string; tasks: string[]; run?: string;
}

/** This and Run: console/common/run_text.h. Times count from the start of the run. */
interface Job {
  job: number; serial: number; count: number; outcome: string; start: number; seconds: number;
  host: string; command: string; status: string; last_lines?: string;
}

interface Run {
  id: string; name: string; tid: string; host: string; state: string; silent: number;
  kind: string; started?: number; command: string; remark: string; orders: string[];
  detached?: boolean; standby?: string; results?: string;
  done: number; failed: number; running: number; total: number; total_final: boolean;
  elapsed: number; rate: number | null; left: number | null; running_jobs: Job[]; failures: Job[];
  excluded?: {host: string; reason: string}[];
  /** Only of the kind "mpirun": console/launch/web_report.h. */
  ranks?: number; status?: number; culprit?: string; last_lines?: string;
}

/** One that has followed the first. */
interface Controller { start: number; host: string; why: string }

/** From the journal of a detached run (jobs/stored_run.h), as read |at| that time. */
interface Journal {
  at: number; delivery: string; arrived: boolean; can_fetch: boolean; notes: string;
}

/** With the jobs that have ended. A |stored| run is known by its files. The times in |run| are
 * |shift| too low. */
interface KeptRun {
  id: string; ended: number; jobs: Job[];
  run: Run; stored: boolean; journal?: Journal; trouble: string; shift: number;
  controllers: Controller[];
}

/** An answer has only the new jobs, and the fields from |run| on only if the run has changed. */
type RunNews = Pick<KeptRun, "id" | "ended" | "jobs"> & Partial<KeptRun>;

/** Tid, step (0: a window closed, 1: entry, 2: exit, 3: a message within a call), call, time, then
 * peers and sequences. */
type TraceEvent = [number, number, string, number, ...number[]];

interface Now {
  serial: number; forgotten: number; now: number; wall_us: number; over: number; name: string;
  joined: boolean; hosts: Host[]; tasks: Task[]; runs: RunNews[]; waits: Wait[];
  problems: Problem[]; problem_count: number; failed_jobs: number; cycles: string[][];
  teams: {state: string; text: string; members: string; committed?: number; stored?: number}[];
  counts: number[][]; lines: string[][]; events: TraceEvent[];
}

interface Wait {
  task: string; state: string; from?: string; tag?: number; for?: number; call?: string;
  group?: string; mailbox?: string; unread_kinds?: string; left?: number; since?: number;
  mpi?: string;
}

interface Panel { task: Task; output: string; chain: Wait[] }
