/** Notices that a process with a heartbeat has hung. */
import { isSilent } from '#node/platform/ipc/heartbeat.ts';

const CHECK_INTERVAL_MS = 10_000;
/** Checks are counted instead of time, so that pausing the whole machine does not look like a hang. */
const SILENT_CHECKS_MAX = 12;

/** Calls `onHang` after about two minutes without a beat. Returns a function that stops watching. */
export function watchForHang(
  socket: string,
  onHang: (silentMs: number) => void,
  intervalMs = CHECK_INTERVAL_MS,
): () => void {
  let silentChecks = 0;
  let isStopped = false;
  const timer = setInterval(async () => {
    silentChecks = (await isSilent(socket, intervalMs)) ? silentChecks + 1 : 0;
    if (silentChecks === SILENT_CHECKS_MAX && !isStopped) onHang((silentChecks + 1) * intervalMs);
  }, intervalMs).unref();
  return () => {
    isStopped = true;
    clearInterval(timer);
  };
}
