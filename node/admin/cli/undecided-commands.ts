/** Commands about certificates that wait for an operator: conflicts, imports that broke off, requests without an answer. */
import type { WaitingRequest } from '#node/admin/features/pki/authorities/authorities-types.ts';
import type { Conflict } from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { UnfinishedImport } from '#node/admin/features/pki/imports/imports-types.ts';
import { type Command, needed, table, timeText, UsageError } from './command.ts';
import { longList, pagedRows, shownOf } from './list-options.ts';

const SORTS = { address: 'address' };

const certsConflicts = longList(SORTS, {
  usage: 'certs conflicts [--search TEXT]',
  does: 'certificates and keys that came for an address and wait for `certs trust` or `certs distrust`, beside the one in use',
  options: ['search'],
  async run(context) {
    const { print, options } = context;
    const page = await pagedRows<Conflict>(context, SORTS, 'certificates.conflicts', {
      search: options.search,
    });
    const cells = page.rows.map(({ address, came, inUse }) => [address, came.id, inUse?.id ?? '-']);
    print(page, [...table(['address', 'came', 'in use'], cells), shownOf(page)]);
    return true;
  },
});

const certsUnfinished: Command = {
  usage: 'certs unfinished',
  does: 'imports of many files that broke off; import the same file again to go on',
  async run({ admin, print }) {
    const rows = await admin.query<UnfinishedImport[]>('imports.unfinished');
    print(
      rows,
      table(
        ['file', 'begun', 'files done'],
        rows.map((r) => [r.fileName, timeText(r.startedAtMs), String(r.files)]),
      ),
    );
    return true;
  },
};

const authoritiesRequests: Command = {
  usage: 'authorities requests',
  does: "requests for an authority below somebody else's root that wait for their certificate",
  async run({ admin, print }) {
    const rows = await admin.query<WaitingRequest[]>('authorities.requests');
    print(
      rows,
      rows.length > 0 ? rows.flatMap(({ authorityId, pem }) => [authorityId, pem]) : ['no request waits'],
    );
    return true;
  },
};

const authoritiesDropRequest: Command = {
  usage: 'authorities drop-request ID --reason TEXT',
  does: 'gives up such a request; a certificate that comes for it cannot be installed any more',
  options: ['reason'],
  async run(context) {
    const [authorityId] = context.words;
    if (!authorityId) throw new UsageError('an id is needed, as `sealgate authorities requests` lists it');
    await context.admin.change('authorities.dropRequest', { authorityId, reason: needed(context, 'reason') });
    context.print({ authorityId }, ['dropped']);
    return true;
  },
};

export const UNDECIDED_COMMANDS: Readonly<Record<string, Command>> = {
  'certs conflicts': certsConflicts,
  'certs unfinished': certsUnfinished,
  'authorities requests': authoritiesRequests,
  'authorities drop-request': authoritiesDropRequest,
};
