/** `sealgate certs …` and `sealgate keys …`: find, export, decide about trust, revoke, make. */
import { writeFileSync } from 'node:fs';
import type {
  CertificateDetail,
  CertificateRow,
} from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { Page } from '#node/admin/server/api/admin-request.ts';
import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { CommandFailed } from './admin-client.ts';
import {
  type Command,
  type CommandContext,
  needed,
  outFile,
  printable,
  table,
  timeText,
  UsageError,
} from './command.ts';
import { longList, pagedRows, shownOf } from './list-options.ts';

const SORTS = { for: 'address', until: 'notAfterMs' };

function word(context: CommandContext, what: string): string {
  const value = context.words[0];
  if (!value) throw new UsageError(`${what} is needed`);
  return value;
}

const FULL_ID = /^(smime\/[0-9a-f]{64}|openpgp\/[0-9a-f]{40,64})$/;
const LOOKED_AT = 200; // Of those that a search for the beginning of an id finds.
const SHORT_ID_CHARS = 24; // Shown in tables: `smime/` or `openpgp/` and 16 or more hex digits.

/** The whole id for its beginning, as tables show it. */
async function idOf(context: CommandContext): Promise<string> {
  const given = word(context, 'an id').toLowerCase();
  if (FULL_ID.test(given)) return given;
  const search = given.slice(given.indexOf('/') + 1);
  const page = await context.admin.query<Page<CertificateRow>>('certificates.list', {
    search,
    pageRows: LOOKED_AT,
  });
  const found = page.rows.filter((r) => r.id.startsWith(given) || r.fingerprint.startsWith(given));
  const [one, another] = found;
  if (!one) throw new CommandFailed(`No certificate or key has an id that begins with ${given}.`);
  if (another) throw new CommandFailed(`More than one id begins with ${given}; give more of it.`);
  return one.id;
}

/** A password never stands on a command line, where other users of the machine can read it. */
function passwordOf(context: CommandContext): string {
  const file = context.options['password-file'];
  return typeof file === 'string' ? readPasswordFile(file) : '';
}

function listOf(kind: 'own' | null): Command['run'] {
  return async (context) => {
    const { print, options, pastMs } = context;
    const search = typeof options.search === 'string' ? options.search : '';
    const page = await pagedRows<CertificateRow>(context, SORTS, 'certificates.list', {
      search,
      kind,
      technology: null,
    });
    const rows = page.rows.map((r) => [
      r.id.slice(0, SHORT_ID_CHARS),
      r.kind,
      r.addresses.join(' ') || r.name,
      r.usage.join('+'),
      r.algorithm,
      timeText(r.notAfterMs).slice(0, 10),
      stateText(r, pastMs ?? Date.now()),
    ]);
    print(page, [
      ...table(['id', 'kind', 'for', 'usage', 'algorithm', 'until', 'state'], rows),
      shownOf(page),
    ]);
    return true;
  };
}

/** As on the page: in one word, whether it may be used, and if not, why. */
function stateText(row: CertificateRow, nowMs: number): string {
  if (row.revoked) return 'revoked';
  if (row.notAfterMs !== null && row.notAfterMs < nowMs) return 'expired';
  if (row.usable) return row.isRevocationUnknown ? 'usable unless revoked' : 'usable';
  if (row.isBeingChecked) return 'being checked';
  return row.trust === 'trusted' ? 'not usable' : row.trust;
}

export const keysList = longList(SORTS, {
  usage: 'keys [--search TEXT]',
  does: 'our own keys',
  options: ['search'],
  run: listOf('own'),
});

export const certsList = longList(SORTS, {
  usage: 'certs [--search TEXT]',
  does: 'certificates and keys, ours and of partners',
  options: ['search'],
  run: listOf(null),
});

/** Algorithms for one address of a partner, and why. */
function abilityLines({ address, form, ...a }: CertificateDetail['abilities'][number]): string[] {
  const when = a.announcedAtMs === null ? '' : `, ${timeText(a.announcedAtMs)}`;
  return [
    `to ${address}  ${a.content}, ${a.keyTransport}, signatures ${a.signature} (profile ${a.profile})`,
    `announced  ${a.announced.join(', ') || 'nothing'}${when}`,
    `form  signatures ${form.signForm ?? 'by rules'}, subject ${form.headers ?? 'by rules'}`,
  ].map(printable);
}

function reachLines({ assignedTo, tags }: CertificateDetail['reach']): string[] {
  const words = tags.map(({ domain, mark }) => `${domain} ${mark}`);
  return [
    ...(assignedTo.length > 0 ? [`assigned to  ${assignedTo.join(', ')}`] : []),
    ...(words.length > 0 ? [`tags  ${words.join(', ')}`] : []),
  ].map(printable);
}

function detailLines({ history, chain, abilities, reach, ...fields }: CertificateDetail): string[] {
  const shown = Object.entries(fields).map(([name, value]) => {
    if (name.endsWith('Ms')) return [name.slice(0, -2), timeText(value as number | null)];
    return [name, Array.isArray(value) ? value.join(' ') : String(value)];
  });
  const events = history.map((e) => [e.position, timeText(e.atMs), e.kind, e.actor, e.reason]);
  return [
    ...table(['', ''], shown).slice(1),
    `chain  ${chain.map((link) => link.name).join('  ←  ')}`,
    ...abilities.flatMap(abilityLines),
    ...reachLines(reach),
    ...table(['position', 'at', 'event', 'who', 'why'], events),
  ];
}

export const certsShow: Command = {
  usage: 'certs show ID',
  does: 'shows everything about one certificate or key',
  async run(context) {
    const found = await context.admin.query<CertificateDetail | null>('certificates.get', {
      id: await idOf(context),
    });
    if (!found) throw new CommandFailed('There is no such certificate or key.');
    context.print(found, detailLines(found));
    return true;
  },
};

export const certsExport: Command = {
  usage:
    'certs export ID --out FILE [--format pem|der|p7b|openpgp-armored|openpgp-binary|p12|openpgp-secret|openpgp-revocation] [--password-file FILE] [--reason TEXT]',
  does: 'writes a certificate or key to a file; p12 and openpgp-secret hold the private key, openpgp-revocation ends the use of a key: they are recorded with their reason',
  options: ['out', 'format', 'password-file', 'reason'],
  async run(context) {
    const out = outFile(context);
    const isPrivate = ['p12', 'openpgp-secret'].includes(String(context.options.format));
    const revokes = context.options.format === 'openpgp-revocation';
    const reason = isPrivate || revokes ? needed(context, 'reason') : '';
    const id = await idOf(context);
    const isOpenPgp = id.startsWith('openpgp/');
    const format = String(context.options.format ?? (isOpenPgp ? 'openpgp-armored' : 'pem'));
    if (isPrivate && isOpenPgp !== (format === 'openpgp-secret')) {
      const right = isOpenPgp ? 'openpgp-secret' : 'p12';
      throw new CommandFailed(`The private key of ${id.slice(0, SHORT_ID_CHARS)} is exported as ${right}.`);
    }
    const file = await (revokes
      ? context.admin.change<{ base64: string }>('certificates.exportRevocation', { id, reason })
      : isPrivate
        ? context.admin.change<{ base64: string }>('certificates.exportPrivate', {
            id,
            password: passwordOf(context),
            reason,
          })
        : context.admin.query<{ base64: string }>('certificates.export', { id, format }));
    writeFileSync(out, Buffer.from(file.base64, 'base64'), { mode: 0o600 });
    context.print({ out }, [`written to ${out}`]);
    return true;
  },
};

function decide(
  usage: string,
  does: string,
  act: (context: CommandContext, id: string, reason: string) => Promise<unknown>,
  switches: readonly string[] = [],
): Command {
  return {
    usage,
    does,
    options: ['reason', 'why'],
    switches,
    async run(context) {
      const reason = needed(context, 'reason');
      const id = await idOf(context);
      await act(context, id, reason);
      context.print({ id }, ['done']);
      return true;
    },
  };
}

export const certsTrust = decide(
  'certs trust ID --reason TEXT [--publicly]',
  'marks a certificate or key as trusted: mail is encrypted with it; an OpenPGP key is certified by the company key',
  ({ admin, options }, id, reason) =>
    admin.change('certificates.setTrust', {
      id,
      trust: 'trusted',
      publicly: options.publicly === true,
      reason,
    }),
  ['publicly'],
);
export const certsDistrust = decide(
  'certs distrust ID --reason TEXT',
  'marks a certificate or key as not trusted: it is no longer used',
  ({ admin }, id, reason) => admin.change('certificates.setTrust', { id, trust: 'distrusted', reason }),
);
export const certsRevoke = decide(
  'certs revoke ID --reason TEXT [--why keyCompromise|superseded|…]',
  'revokes a certificate or key for good; one of our own CA goes on the revocation list (CRL)',
  ({ admin, options }, id, reason) =>
    admin.change('certificates.revoke', { id, why: String(options.why ?? 'unspecified'), reason }),
);

export const keysRenew = decide(
  'keys renew ID --reason TEXT',
  'gives one of our OpenPGP keys another subkey to encrypt to; the old one still opens mail, and the fingerprint stays',
  ({ admin }, id, reason) => admin.change('certificates.renewKey', { id, reason }),
);

export const certsAssign = assignment(
  'certs assign',
  'uses a certificate or key for an address or a whole domain that is not in it',
  'certificates.assign',
);
export const certsUnassign = assignment('certs unassign', 'ends such an assignment', 'certificates.unassign');

function assignment(name: string, does: string, procedure: string): Command {
  return {
    usage: `${name} ID ADDRESS|DOMAIN --reason TEXT`,
    does,
    options: ['reason'],
    async run(context) {
      const to = context.words[1];
      if (!to) throw new UsageError('an id and an address or a domain are needed');
      const reason = needed(context, 'reason');
      const id = await idOf(context);
      await context.admin.change(procedure, { id, to, reason });
      context.print({ id, to }, ['done']);
      return true;
    },
  };
}

export const keysCreate: Command = {
  usage: 'keys create ADDRESS|DOMAIN [--technology smime|openpgp] [--reason TEXT]',
  does: "makes a person's keys now instead of at first need, or keys that open the mail of a whole domain of yours",
  options: ['technology', 'reason'],
  async run(context) {
    const ids = await context.admin.change<string[]>('certificates.createKeys', {
      address: word(context, 'an address or a domain'),
      technology: String(context.options.technology ?? 'smime'),
      reason: String(context.options.reason ?? ''),
    });
    context.print(ids, ids);
    return true;
  },
};
