/**
 * Runs the port's contract against the embedded event log.
 *
 * @story
 */
import type { LevelEventLog } from '#consensus/level-event-log.ts';
import { eventLogContract } from '#test/support/consensus/event-log-contract.ts';
import { openLog, removeFolder, scratchFolder, testKeys } from '#test/support/consensus/scratch-log.ts';

eventLogContract('LevelEventLog', async () => {
  const folder = await scratchFolder();
  let log: LevelEventLog = await openLog(folder);
  return {
    log,
    keys: testKeys,
    async reopen() {
      await log.close();
      log = await openLog(folder);
      return log;
    },
    async dispose() {
      await log.close();
      await removeFolder(folder);
    },
  };
});
