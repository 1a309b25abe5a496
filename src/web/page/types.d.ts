// SPDX-License-Identifier: BSD-3-Clause
// The answers of pvmweb (answers.c). Most fields are those of pvm_inquire(3).
// Times are seconds on the server's monotonic clock, unless their name ends in _us.

interface Host {
  id: number; name: string; cpus: number; at: number; interval: number;
  state: "well" | "silent" | "lost" | "deleted";
  role?: string; queued_bytes?: number; log?: string;
}

interface Task {
  id: number; task: string; name: string; host: string; memory_kib: number;
  state?: string; at?: number; cpu?: number; enrolled?: number; traced?: number; parent?: string;
  messages?: number; bytes?: number; bytes_to?: string; bytes_before?: string;
  end?: "ended" | "failed" | "lost"; ended?: number; serial?: number;
  how?: string; user?: number; system?: number;
}

interface Barrier { group: string; count: number; came: number; missing: string }

/** Tid, step (0: a window closed, 1: entry, 2: exit), call, time, then peers and sequences. */
type TraceEvent = [number, number, string, number, ...number[]];

interface Now {
  serial: number; forgotten: number; now: number; wall_us: number; over: number; name: string;
  hosts: Host[]; tasks: Task[]; cycles: string[][]; barriers: Barrier[];
  counts: number[][]; lines: string[][]; events: TraceEvent[];
}

interface Wait {
  task: string; state: string; from?: string; tag?: number; for?: number; call?: string;
  group?: string; mailbox?: string; unread_kinds?: string;
}

interface Panel { task: Task; output: string; chain: Wait[] }
