/** Publishes the mail domains' branding for `send`, which has no access to the event log. */
import { existsSync } from 'node:fs';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import type { LetterheadFile } from '#node/storage/queue/letterhead-file.ts';
import type { ReadModels } from '#projections/read-models.ts';

const POLL_MS = 1000;

type Templates = LetterheadFile['templates'];

interface Ports {
  readonly layout: Pick<Layout, 'queueLetterheads' | 'queuePublicKey'>;
  readonly models: Pick<ReadModels, 'users' | 'pdf' | 'revision'>;
}

export function letterheadsJob({ layout, models }: Ports): Job {
  let checkedRevision: bigint | null = null;
  let published: Templates | null = null;

  function run(): void {
    const { revision } = models;
    if (revision === checkedRevision || !existsSync(layout.queuePublicKey)) return; // `send` creates the folder.
    const templates = groupDomainsByTemplate(models);
    if (published === null || !areSame(published, templates)) {
      const file: LetterheadFile = { v: 1, templates };
      replaceFile(layout.queueLetterheads, JSON.stringify(file), FILE_MODE);
    }
    published = templates;
    checkedRevision = revision;
  }

  return { name: 'publish letterheads', intervalMs: POLL_MS, run: async () => run(), runAtStart: true };
}

function groupDomainsByTemplate({ users, pdf }: Ports['models']): Templates {
  const groups = Map.groupBy(users.domains(), ({ domain, organisation }) =>
    pdf.getTemplate(domain, organisation),
  );
  return [...groups].map(([template, rows]) => ({ template, domains: rows.map(({ domain }) => domain) }));
}

const areSame = (a: Templates, b: Templates): boolean =>
  a.length === b.length &&
  a.every(
    ({ template, domains }, i) => template === b[i]?.template && domains.join() === b[i].domains.join(),
  );
