/** Waits for the processes of `sealgate start`, and keeps the operator and systemd informed. */
import { spawn } from 'node:child_process';
import type { PendingStart } from './pending-start.ts';
import type { StartMonitor } from './start-monitor.ts';
import { followProgress } from './start-progress.ts';
import type { FailedStart } from './supervisor-client.ts';

/** Each progress report extends systemd's start timeout by this much, which is many times the interval between reports. */
const EXTEND_TIMEOUT_USEC = 150_000_000;

export async function awaitStartUp(
  monitor: StartMonitor,
  starts: readonly PendingStart[],
): Promise<FailedStart[]> {
  const stopFollowing = followProgress(
    () => ({ starting: monitor.listProgress() }),
    (line) => {
      console.log(line);
      notifySystemd(`STATUS=${line}`, `EXTEND_TIMEOUT_USEC=${EXTEND_TIMEOUT_USEC}`);
    },
  );
  const failed = await monitor.waitFor(starts);
  stopFollowing();
  notifySystemd('READY=1', 'STATUS=');
  return failed;
}

function notifySystemd(...assignments: string[]): void {
  // Node.js cannot write to this kind of socket (sd_notify(3)).
  if (process.env.NOTIFY_SOCKET)
    spawn('systemd-notify', assignments, { stdio: 'ignore' }).on('error', () => {});
}
