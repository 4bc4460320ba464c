/** Publishes the mail domains' branding for `send`, which has no access to the event log. */
import { existsSync } from 'node:fs';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import type { LetterheadFile } from '#node/storage/queue/letterhead-file.ts';
import type { ReadModels } from '#projections/read-models.ts';

const POLL_MS = 1000;

interface Ports {
  readonly layout: Pick<Layout, 'queueLetterheads' | 'queuePublicKey'>;
  readonly models: Pick<ReadModels, 'users' | 'pdf' | 'revision'>;
}

export function letterheadsJob({ layout, models }: Ports): Job {
  let checkedRevision: bigint | null = null;
  let published: LetterheadFile['templates'] | null = null;

  function run(): void {
    const { revision, users, pdf } = models;
    if (revision === checkedRevision || !existsSync(layout.queuePublicKey)) return; // `send` creates the folder.
    const groups = Map.groupBy(users.domains(), ({ domain, organisation }) =>
      pdf.getTemplate(domain, organisation),
    );
    const templates = [...groups].map(([template, rows]) => ({
      template,
      domains: rows.map(({ domain }) => domain),
    }));
    const isCurrent =
      published?.length === templates.length &&
      published.every(
        ({ template, domains }, i) =>
          template === templates[i]?.template && domains.join() === templates[i].domains.join(),
      );
    if (!isCurrent)
      replaceFile(
        layout.queueLetterheads,
        JSON.stringify({ v: 1, templates } satisfies LetterheadFile),
        FILE_MODE,
      );
    published = templates;
    checkedRevision = revision;
  }

  return { name: 'publish letterheads', intervalMs: POLL_MS, run: async () => run(), runAtStart: true };
}
