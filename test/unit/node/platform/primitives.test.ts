/** Notices new copies of the primitives that docs/development/developing.md lists. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { describe, it } from 'node:test';

interface Primitive {
  readonly name: string;
  /** Matches the usual way to write it by hand. */
  readonly copy: RegExp;
  readonly examples: readonly string[];
  /** The primitive itself, and the files that need something else. */
  readonly allowed: readonly string[];
}

const PRIMITIVES: readonly Primitive[] = [
  {
    name: 'withTimeout',
    copy: /Promise\.race\(\[[^;]*\b(?:wait|sleep|pause|setTimeout|timeout|expired)\b/,
    examples: ['Promise.race([call(), sleep(100)])', 'Promise.race([work, timeout.promise])'],
    allowed: ['node/platform/runtime/timeout.ts'],
  },
  {
    name: 'Lock',
    copy: /(?<![\w.#])((?:this\.)?#?\w+) = \1\s*\.(?:then|catch)\(|(?<!const|let) (?:this\.)?#?\w+ = \w+\.(?:catch\(\(\) => \{\}\)|then\(ignore, ignore\))|concurrencyLimit\(1\)/,
    examples: ['queue = queue.then(run)', '  this.#last = done.catch(() => {})', 'concurrencyLimit(1)'],
    allowed: [
      'domain/kernel/lock.ts',
      // These hand the running server from one step to the next.
      'node/cluster/ledger-process/start.ts',
      'node/pki/hsm/process/start.ts',
    ],
  },
  {
    name: 'replaceFile',
    copy: /\bwriteFile(?:Sync)?\((`[^`]+`|\w+),.*?\brename(?:Sync)?\(\1,/s,
    examples: ['writeFileSync(temporary, text);\nrenameSync(temporary, path);'],
    allowed: [
      'node/mail/protect/spool/tls-fallback.ts', // Moves a message into another folder.
      'node/mail/send/tls/tls-statistics.ts', // Writes off the event loop, without a sync.
      'node/pki/revocation/crl-store.ts', // Likewise, and removes the validators before the rename.
    ],
  },
  {
    name: 'escapeHtml',
    copy: /(?::|'<',) '&lt;'|`&#\$\{/,
    examples: ["text.replaceAll('<', '&lt;')", "{ '<': '&lt;' }"],
    allowed: [
      'domain/kernel/text/escape-html.ts',
      'domain/mail/disarm/html-disarm.ts', // Keeps character references, so that disarming twice changes nothing.
    ],
  },
  {
    name: 'startJobs',
    copy: /\bsetInterval\(/,
    examples: ['setInterval(check, 1000)'],
    allowed: [
      // Watchdogs, heartbeats and leases: they must fire on time, even if the previous run hangs.
      'consensus/etcd/etcd-watch.ts',
      'node/cluster/membership/member/member-cluster.ts',
      'node/cluster/shadow/owner/holder-notifier.ts',
      'node/formats/inspection/document-child.ts',
      'node/formats/inspection/tesseract.ts',
      'node/formats/render/chromium.ts',
      'node/host/supervisor/downtime-log.ts',
      'node/partners/webmail/front-end-supervisor.ts',
      'node/partners/webmail/sessions.ts',
      'node/platform/ipc/heartbeat.ts',
      'node/platform/ipc/unix-listener.ts',
      'node/platform/runtime/progress.ts',
      // An exception is a bug, and must end the process.
      'node/admin/cli/demo-pair/session.ts',
      'node/cluster/membership/member/external-etcd-jobs.ts',
      'node/cluster/membership/member/run-member.ts',
      'node/mail/send/start.ts',
      // They wait for one thing, and then end.
      'node/host/supervisor/supervisor.ts',
      'node/partners/webmail/link/serve-submissions.ts',
      'node/pki/hsm/process/start.ts',
      // They must not keep the process or thread alive.
      'node/cluster/shadow/holder/copy-folder.ts',
      'node/host/supervisor/start-progress.ts',
      'node/platform/clock/clock-watch.ts',
      'node/platform/levels/log-level.ts',
      'node/platform/service-address/virtual-listeners.ts',
      'node/storage/decisions/record-writer.ts',
      'node/storage/spool/spare-files.ts',
    ],
  },
];

describe('the source code', () => {
  const sources = globSync('{node,domain,consensus,projections}/**/*.ts').map((path) => ({
    path,
    text: readFileSync(path, 'utf8'),
  }));

  for (const { name, copy, examples, allowed } of PRIMITIVES) {
    it(`has no copy of ${name} outside the allowed files`, () => {
      for (const example of examples) assert.match(example, copy);
      const found = sources.filter(({ text }) => copy.test(text)).map(({ path }) => path);
      assert.deepEqual(found.sort(), allowed.toSorted());
    });
  }
});
