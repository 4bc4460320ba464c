/** The guard that refuses calls which would raise the log format, and so prevent a downgrade to the earlier release. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  checkLogFormatFor,
  runKeepingLogFormat,
  withDowngradeGuard,
} from '#node/admin/server/api/downgrade-guard.ts';

const OLD_FORMAT_KIND = 'MailDomainAdded';
const NEW_FORMAT_KIND = 'FailoverDrillFinished';
const REFUSAL = { code: 'ends-downgrade' };

const models = { signIn: { logFormat: 3 } };

function guardedLog() {
  const recorded: string[] = [];
  const ledger = withDowngradeGuard({ append: async ([{ kind }]) => recorded.push(kind) }, models);
  return { recorded, append: (kind: string) => ledger.append([{ kind, schema: 1 }]) };
}

describe('the downgrade guard', () => {
  it('refuses the whole call even if the service catches the error', async () => {
    const { append, recorded } = guardedLog();
    const run = async (): Promise<void> => {
      for (const kind of [NEW_FORMAT_KIND, OLD_FORMAT_KIND]) await append(kind).catch(() => {});
    };
    await assert.rejects(runKeepingLogFormat(run), REFUSAL);
    assert.deepEqual(recorded, []);
  });

  it('refuses a call in advance if it declares an event of a newer log format', async () => {
    await runKeepingLogFormat(async () => checkLogFormatFor({ models }, OLD_FORMAT_KIND));
    await assert.rejects(
      runKeepingLogFormat(async () => checkLogFormatFor({ models }, NEW_FORMAT_KIND)),
      REFUSAL,
    );
  });

  it('allows an event of a newer log format if the call has already recorded another', async () => {
    const { append, recorded } = guardedLog();
    await runKeepingLogFormat(() => append(OLD_FORMAT_KIND).then(() => append(NEW_FORMAT_KIND)));
    assert.deepEqual(recorded, [OLD_FORMAT_KIND, NEW_FORMAT_KIND]);
  });

  it('does not affect a job that outlives the call', async () => {
    const { append, recorded } = guardedLog();
    const due = Promise.withResolvers<void>();
    const { job } = await runKeepingLogFormat(async () => ({
      job: due.promise.then(() => append(NEW_FORMAT_KIND)),
    }));
    due.resolve();
    await job;
    assert.deepEqual(recorded, [NEW_FORMAT_KIND]);
  });
});
