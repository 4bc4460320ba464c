/**
 * A read-only view of the log, for a gateway that must not record anything now. It uses the local vault, and rejects
 * appends with the given reason.
 */
import { type Appended, LogError, type LogObstacle, type LogStatus } from '#consensus/event-log.ts';
import type { LevelEventLog } from '#consensus/level-event-log.ts';
import type { LocalLog } from '#consensus/local-log.ts';

export function frozenLog(log: LevelEventLog, obstacle: LogObstacle, reason: () => string): LocalLog {
  return {
    append: (): Promise<Appended> => Promise.reject(new LogError('no-quorum', reason())),
    read: (from, to) => log.read(from, to),
    readPieces: (from, to) => log.readPieces(from, to),
    readStream: (stream) => log.readStream(stream),
    subscribe: (from, on) => log.subscribe(from, on),
    head: () => log.head(),
    snapshots: log.snapshots,
    vault: log.vault,
    checkpoints: log.checkpoints,
    notices: log.notices,
    signExport: () => log.signExport(),
    copy: () => log.copy(),
    scrub: (options) => log.scrub(options),
    status: (): LogStatus => ({
      ...log.status(),
      mode: 'client',
      quorumHead: null,
      writable: false,
      reason: reason(),
      obstacle: log.status().obstacle ?? obstacle,
    }),
    close: () => log.close(),
  };
}
