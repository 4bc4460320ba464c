/** Describes the import of a file for its approver. */
import type { Sampled } from './directory-types.ts';
import type { FileImport } from './import-types.ts';

const formatSample = ({ count, first }: Sampled<string>): string[] =>
  count > first.length ? [...first, `and ${count - first.length} more`] : [...first];

/** With the digest, the approver can check a copy of the file, and preview that in full. */
export function describeImport(preview: FileImport, digest: string): object {
  const { added, changed, gone, seats } = preview;
  return {
    list: preview.list,
    entries: `${added.count} new, ${changed.count} changed, ${gone.count} removed`,
    seats: seats ? 'for active users' : undefined, // A count would void the approval whenever a message adds a seat.
    columns: preview.columns
      .filter(({ role }) => role !== 'ignore')
      .map(({ header, role, attribute }) => `${header}=${attribute ?? role}`)
      .join(', '),
    new: formatSample(added),
    changed: formatSample({
      ...changed,
      first: changed.first.map(({ name, what }) => (what ? `${name} (${what})` : name)),
    }),
    removed: formatSample(gone),
    'rule without a match': preview.idleRules,
    'SHA-256 of the file': digest,
  };
}
