/**
 * Both sides of a cut in one process, on the real log, `keys` process, offline journal and merge rules. The voter uses
 * the log directly. The standby reaches it through a line that can be cut, and then sees it as it was at that moment.
 */
import { cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { LogError, type LogStatus } from '#consensus/event-log.ts';
import { openOfflineJournal } from '#node/cluster/ledger-process/offline-journal.ts';
import { followLog } from '#node/mail/offline/start-offline.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { createKeysClient, createPdfKeysClient } from '#node/pki/keys/client.ts';
import { runKeys } from '#node/pki/keys/process/run-keys.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { ReadModels } from '#projections/read-models.ts';
import { realParts } from '#test/support/node/admin/server/real-parts.ts';
import { SETTINGS } from '#test/support/node/pki/ca/scratch-gateway.ts';

export const LIMIT_MS = 72 * 3_600_000;

export type CutPair = Awaited<ReturnType<typeof cutPair>>;

export async function cutPair() {
  const real = await realParts();
  const { ledger: eventLog, log, nowMs } = real.parts;
  await real.parts.ca.ensure(real.asActor('cli'));
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-standby-')));
  cpSync(real.parts.layout.keys, layout.keys, { recursive: true });
  mkdirSync(layout.ledger, { recursive: true });

  let cut: { at: bigint; vault: Map<string, Uint8Array | null>; healed: PromiseWithResolvers<void> } | null =
    null;
  /** The number of writes that succeed before the line fails again, without the standby noticing a cut. */
  let writesLeft = Number.POSITIVE_INFINITY;
  let lastStatus = await eventLog.status();
  const status = (): LogStatus =>
    cut
      ? {
          ...lastStatus,
          mode: 'client',
          localHead: cut.at,
          writable: false,
          writeBlocker: 'no-quorum',
          reason: 'no quorum',
        }
      : { ...lastStatus, mode: 'client' };
  const isVisible = ({ position }: { position: bigint }): boolean => cut === null || position <= cut.at;
  /** The last write before a failure takes effect, but its response is lost. */
  async function write<T>(run: () => Promise<T>): Promise<T> {
    if (cut || writesLeft <= 0) throw new LogError('no-quorum', 'the line is cut');
    const result = await run();
    writesLeft -= 1;
    if (writesLeft === 0) throw new LogError('unresolved', 'no response');
    return result;
  }
  const line: Omit<LedgerPort, 'offline'> = {
    ...eventLog,
    append: (batch, expect) => write(() => eventLog.append(batch, expect)),
    readStream: async (stream) => (await eventLog.readStream(stream)).filter(isVisible),
    read: async (from, limit) => (await eventLog.read(from, limit)).filter(isVisible),
    subscribe: (from, on) =>
      eventLog.subscribe(from, async ({ events, caughtUp }) => {
        const early = events.filter(isVisible);
        if (early.length === events.length) return on({ events, caughtUp });
        const healed = cut?.healed.promise;
        await on({ events: early, caughtUp: true });
        await healed;
        return on({ events: events.slice(early.length), caughtUp });
      }),
    async head(level) {
      if (cut && level === 'quorum') throw new LogError('no-quorum', 'the line is cut');
      const head = await eventLog.head();
      return cut ? { ...head, position: cut.at } : head;
    },
    status: async () => status(),
    vault: {
      ...eventLog.vault,
      async get(name) {
        if (cut && !cut.vault.has(name)) throw new LogError('no-quorum', 'the line is cut');
        return cut ? (cut.vault.get(name) ?? null) : eventLog.vault.get(name);
      },
      put: (...request) => write(() => eventLog.vault.put(...request)),
      delete: (name) => write(() => eventLog.vault.delete(name)),
    },
  };

  async function startStandby() {
    const journal = openOfflineJournal({
      layout,
      limitMs: LIMIT_MS,
      nowMs,
      isSupported: async () => true,
      log: { readStream: line.readStream, status },
    });
    await journal.poll();
    const local = { ...line, offline: journal };
    const keysProcess = await runKeys(layout, { ...local, readStream: journal.readStream }, log);
    while (!(await eventLog.vault.get('webmail-names'))) await wait(10); // The last key that `keys` prepares.
    const keys = createKeysClient(layout);
    const pdfKeys = createPdfKeysClient(layout);
    const ports = {
      keys,
      layout,
      node: 'standby',
      hostname: 'standby.example.org',
      models: new ReadModels(),
      nowMs,
      log,
    };
    const { ledger, feed, mergeJob } = await followLog({ ...ports, ledger: local });
    const certificateAuthority = createCertificateAuthority({ ledger, keys }, SETTINGS);
    return {
      ...ports,
      pdfKeys,
      ledger,
      feed,
      certificateAuthority,
      journal,
      /** The log without the fork, as `web` sees it. */
      localLedger: local,
      mergeJob,
      async stop() {
        const stopped = feed.stop();
        keys.close();
        pdfKeys.close();
        await Promise.all([stopped, keysProcess.stop(), journal.close()]);
      },
    };
  }

  /** The journal counts an outage once it has lasted a few seconds. */
  async function noticeOutage(): Promise<void> {
    await pair.standby.journal.poll();
    await pair.standby.mergeJob.run(new AbortController().signal);
    real.advance(3000);
  }

  const voterPdfKeys = createPdfKeysClient(real.parts.layout);
  const pair = {
    real,
    voter: {
      ...real.parts,
      node: 'voter',
      certificateAuthority: real.parts.ca,
      pdfKeys: voterPdfKeys,
    },
    standby: await startStandby(),
    isCut: () => cut !== null,
    /** With `isFresh`, the outage has only just begun, and offline operation has not. */
    async cut({ isFresh = false } = {}) {
      await pair.standby.journal.poll();
      const vault = new Map<string, Uint8Array | null>();
      for (const name of await eventLog.vault.names('')) vault.set(name, await eventLog.vault.get(name));
      lastStatus = await eventLog.status();
      cut = { at: lastStatus.localHead, vault, healed: Promise.withResolvers() };
      await (isFresh ? pair.standby.journal.poll() : noticeOutage());
    },
    /** Restores the line and lets the standby merge. With `writes`, the merge is interrupted after that many. */
    async heal(writes = Number.POSITIVE_INFINITY) {
      cut?.healed.resolve();
      cut = null;
      writesLeft = writes;
      await pair.standby.journal.poll();
      await pair.standby.mergeJob.run(new AbortController().signal);
      writesLeft = Number.POSITIVE_INFINITY;
    },
    async restartStandby() {
      await pair.standby.stop();
      pair.standby = await startStandby();
      if (cut) await noticeOutage();
    },
    async stop() {
      cut?.healed.resolve();
      voterPdfKeys.close();
      await pair.standby.stop();
      await real.stop();
      rmSync(layout.root, { recursive: true });
    },
  };
  return pair;
}
