/** `sealgate certs lookup`: searches the key servers, and imports a key that was found. */

import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Output } from '#node/admin/client/api.ts';
import { arg, type CommandContext, command, option, reasonRequired, requireOption } from '../core/command.ts';
import { align, formatDate } from '../core/output.ts';
import { isRejected } from './certs-import.ts';

type Entry = Output<'certificates.import'>['entries'][number];

export const lookupCommand = command({
  summary: 'Search the key servers for an address',
  args: { address: arg('ADDRESS') },
  options: {
    import: option('ID', 'Import this one of the keys found', ''),
    reason: reasonRequired('with --import'),
  },
  async run(context, { address, import: id, reason }) {
    if (id) requireOption(reason, 'reason');
    const results = await context.api.keySearch.find.mutate({ address });
    if (id) return importSearchResult(context, results, id, reason);
    const rows = results.flatMap(({ source, problem, keys }) => [
      ...keys.map(({ entry }) => [source, entry.id ?? '-', entry.name, describeValidity(entry), entry.note]),
      ...(problem !== '' || keys.length === 0
        ? [[source, problem ? `no result: ${problem}` : 'none found']]
        : []),
    ]);
    context.print(
      results,
      rows.length > 0
        ? align([['source', 'id', 'for', '', ''], ...rows])
        : 'No key server is configured for this address.',
    );
    const entries = results.flatMap(({ keys }) => keys.map(({ entry }) => entry));
    // One server may still have a copy of the key from before its revocation.
    const revoked = new Set(entries.filter((entry) => entry.revoked).map((entry) => entry.id));
    return entries.some((entry) => !isRejected(entry) && !revoked.has(entry.id) && !isExpired(entry));
  },
});

const isExpired = ({ about: details }: Entry): boolean => (details?.notAfterMs ?? Infinity) <= Date.now();

function describeValidity(entry: Entry): string {
  if (entry.revoked) return 'revoked';
  if (!entry.about) return '';
  if (entry.about.notAfterMs === null) return 'does not expire';
  return `${isExpired(entry) ? 'expired' : 'until'} ${formatDate(entry.about.notAfterMs)}`;
}

async function importSearchResult(
  { api, print }: CommandContext,
  results: Output<'keySearch.find'>,
  prefix: string,
  reason: string,
): Promise<boolean> {
  const matches = results
    .flatMap(({ source, keys }) => keys.map((key) => ({ source, ...key })))
    .filter(({ entry }) => entry.id?.startsWith(prefix.toLowerCase()));
  const [match] = matches;
  if (!match || matches.some(({ entry }) => entry.id !== match.entry.id))
    throw new CommandFailed(
      `${match ? 'More than one' : 'No'} key was found whose ID begins with ${prefix}.`,
    );
  const { source, base64 } = match;
  const report = await api.certificates.import.mutate({
    fileName: source,
    base64,
    reason: `found at ${source}: ${reason}`,
  });
  print(
    report,
    report.entries.map(({ name, outcome, note }) => `${outcome}: ${name}${note && ` (${note})`}`),
  );
  return !report.entries.some(isRejected);
}
