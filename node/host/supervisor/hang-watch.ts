/** Notices that a process with a heartbeat has hung, rather than being busy or waiting for a disk. */
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { isSilent } from '#node/platform/ipc/heartbeat.ts';
import { type ProgressWatch, watchProgress } from '#node/platform/runtime/progress.ts';

const CHECK_INTERVAL_MS = 10_000;
/** A restart would only repeat a long computation, so a busy process counts as hung only after an implausibly long time. */
const CPU_MS_MAX = 30 * MINUTE_MS;

/** Returns a function that stops watching. */
export function watchHeartbeat(
  socket: string,
  watch: Pick<ProgressWatch, 'getActivity' | 'onHang'>,
): () => void {
  return watchProgress({
    ...watch,
    hasAdvanced: async () => !(await isSilent(socket, CHECK_INTERVAL_MS)),
    cpuMsMax: CPU_MS_MAX,
    intervalMs: CHECK_INTERVAL_MS,
  });
}
