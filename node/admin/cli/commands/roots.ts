/** `sealgate roots`: the public root CAs that are trusted for S/MIME and TLS. */
import { statSync } from 'node:fs';
import { basename } from 'node:path';
import { CCADB_URL, ROOT_PURPOSES, type RootPurpose } from '#domain/pki/certificates/public-roots.ts';
import type { Output } from '#node/admin/client/api.ts';
import {
  arg,
  type Commands,
  command,
  dryRunOptions,
  flag,
  option,
  optionalArg,
  reason,
  search,
  UsageError,
} from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { align, formatDate, formatTime, indent, plural, singleLines, table } from '../core/output.ts';
import { oneOf, readBase64, valueType } from '../core/values.ts';

type Update = Output<'publicRoots.update'>;

const SHORT_ID_DIGITS = 16;

const shortId = (id: string): string => id.slice(0, id.indexOf('/') + 1 + SHORT_ID_DIGITS);
const describeOrigin = ({ name, asOfMs }: Update['origin']): string => `${name}, as of ${formatDate(asOfMs)}`;

const CHANGE_LABELS = {
  added: '+ added',
  pending: '+ awaits approval',
  removed: '- removed',
  'distrust-date': '~ changed',
};

function formatChanges(changes: Update['changes']): string[] {
  if (changes.length === 0) return ['no changes'];
  const cells = changes.map(({ change, id, subject, distrustAfterMs }) => {
    const noDateNote = change === 'distrust-date' ? ' (no distrust date)' : '';
    const date = distrustAfterMs === null ? noDateNote : ` (distrust after ${formatDate(distrustAfterMs)})`;
    return [CHANGE_LABELS[change], shortId(id), subject + date];
  });
  return singleLines(align(cells));
}

const WARNINGS = {
  'much-shorter': 'Warning: this list removes more than a fifth of the roots. It may be truncated.',
  older: 'Warning: this list appears to be older than the current one.',
};

const listFile = valueType('FILE', (path) => ({
  name: basename(path),
  base64: readBase64(path),
  modifiedAtMs: statSync(path).mtimeMs,
}));

const source = valueType('URL|ccadb|none', (text) => {
  if (text === 'none') return null;
  return text === 'ccadb' ? CCADB_URL : text;
});

const tls = flag('Use the list for TLS instead of the one for S/MIME');
const toPurposeFilter = (isTls: boolean) => (isTls ? ({ purpose: 'tls' } as const) : {});

const PURPOSES = { smime: 'S/MIME', tls: 'TLS' };

function summarise({ roots, ...store }: Output<'publicRoots.list'>) {
  const byState = Object.entries(Object.groupBy(roots, ({ state }) => state));
  return { ...store, counts: Object.fromEntries(byState.map(([state, rows]) => [state, rows.length])) };
}

const describeCounts = (counts: Record<string, number>): string =>
  Object.entries(counts)
    .map(([state, count]) => `${count} ${state}`)
    .join(', ');

interface SwitchOptions {
  readonly enabled: boolean;
  readonly summary: string;
  readonly details: string;
  readonly successMessage: string;
}

const switchCommand = ({ enabled, successMessage, ...help }: SwitchOptions) =>
  command({
    ...help,
    options: { reason },
    async run({ api, print }, { reason }) {
      await api.publicRoots.configure.mutate({ enabled, reason });
      print({ enabled }, successMessage);
    },
  });

const trustCommand = (trust: 'trusted' | 'distrusted', summary: string) =>
  command({
    summary,
    details: 'If the CA is on both lists, distrusting it or trusting it again applies to S/MIME and TLS.',
    args: { id: arg('ID') },
    options: { only: flag('Change only the list that the ID belongs to'), reason },
    async run({ api, print }, { id, only, reason }) {
      const countRoots = async (purpose: RootPurpose): Promise<number> => {
        const { roots } = await api.publicRoots.list.query({ purpose });
        return roots.filter(({ state }) => state === trust).length;
      };
      const before = await Promise.all(ROOT_PURPOSES.map(countRoots));
      await api.publicRoots.decide.mutate({ id, trust, ...(only && { only }), reason });
      const after = await Promise.all(ROOT_PURPOSES.map(countRoots));
      const purposes = ROOT_PURPOSES.filter((_, index) => after[index]! > before[index]!);
      const names = purposes.map((purpose) => PURPOSES[purpose]).join(' and ');
      print({ id, trust, purposes }, names === '' ? 'done' : `${trust} for ${names}`);
    },
  });

export const commands: Commands = {
  'roots status': command({
    summary: 'Show the settings and the age of the lists',
    supportsAt: true,
    async run({ api, print }) {
      const list = await api.publicRoots.list.query();
      const store = summarise(list);
      const tlsStore = summarise(await api.publicRoots.list.query({ purpose: 'tls' }));
      print(
        { ...store, tls: tlsStore },
        singleLines(
          align([
            ['public roots', store.enabled ? `on: ${describeCounts(store.counts)}` : 'off'],
            ['list', describeOrigin(store.origin)],
            ['TLS roots', describeCounts(tlsStore.counts)],
            ['TLS list', describeOrigin(tlsStore.origin)],
            ['downloads', store.url === null ? 'off' : store.url],
            ['new roots', store.additions === 'automatic' ? 'trusted automatically' : 'need approval'],
          ]),
        ),
        !store.enabled &&
          `To trust the ${plural(list.roots.length, 'public root')} for S/MIME, run: sealgate roots enable --reason TEXT`,
      );
    },
  }),

  'roots list': command({
    summary: 'List the public roots',
    supportsAt: true,
    options: { search, tls },
    async run({ api, print }, { search, tls }) {
      const rows = (await api.publicRoots.list.query(toPurposeFilter(tls))).roots.filter(
        ({ id, subject, state }) => `${id} ${subject} ${state}`.toLowerCase().includes(search.toLowerCase()),
      );
      print(
        rows,
        table(rows, {
          id: (r) => shortId(r.id),
          state: (r) => r.state,
          expires: (r) => formatDate(r.notAfterMs),
          'distrust after': (r) => formatDate(r.distrustAfterMs),
          subject: (r) => r.subject,
        }),
      );
    },
  }),

  'roots enable': switchCommand({
    enabled: true,
    summary: 'Trust the public roots for S/MIME',
    details:
      'All gateways of a cluster must be upgraded first. Afterwards, you cannot downgrade to a release without public roots.',
    successMessage: 'The public roots are now trusted for S/MIME.',
  }),
  'roots disable': switchCommand({
    enabled: false,
    summary: 'Stop trusting the public roots for S/MIME',
    details: 'Certificates that are trusted only through a public root are no longer used for encryption.',
    successMessage: 'The public roots are no longer trusted for S/MIME.',
  }),

  'roots set': command({
    summary: 'Choose how the lists are updated',
    options: {
      additions: option(oneOf(['automatic', 'approved']), 'Whether new roots need your approval'),
      url: option(source, 'Where to download the lists from, once a day'),
      reason,
    },
    run: mutate((api) => api.publicRoots.configure, 'saved'),
  }),

  'roots update': command({
    summary: 'Download the list now, or replace it with a file',
    details: "FILE is the CCADB report of S/MIME or TLS roots (CSV), or NSS's certdata.txt.",
    args: { file: optionalArg(listFile) },
    options: { tls, force: flag('Apply a list that looks truncated or outdated'), ...dryRunOptions },
    async run({ api, print }, { tls, ...input }) {
      if (!input.dryRun && input.reason === '') throw new UsageError('--reason is required');
      const result = await api.publicRoots.update.mutate({ ...input, ...toPurposeFilter(tls) });
      const isRefused = !result.applied && !input.dryRun;
      print(
        result,
        formatChanges(result.changes),
        result.concerns.map((warning) => WARNINGS[warning]),
        result.losingTrust > 0 &&
          `Warning: with this list, ${plural(result.losingTrust, 'certificate of an external user is', 'certificates of external users are')} no longer trusted. Mail to them may be sent unencrypted.`,
        result.applied && result.concerns.length > 0 && 'The list was applied anyway.',
        input.dryRun && 'Dry run: nothing was changed.',
        isRefused && 'Nothing was changed. To apply this list anyway, add --force.',
      );
      return !isRefused;
    },
  }),

  'roots history': command({
    summary: 'Show the changes of each update, newest first',
    supportsAt: true,
    options: { tls },
    async run({ api, print }, { tls }) {
      const updates = await api.publicRoots.history.query(toPurposeFilter(tls));
      print(
        updates,
        updates.length === 0 && 'no updates',
        updates.map(({ atMs, actor, reason, origin, changes }) => [
          singleLines(`${formatTime(atMs)}  ${describeOrigin(origin)}  (${actor}: ${reason})`),
          indent('  ', formatChanges(changes)),
        ]),
      );
    },
  }),

  'roots trust': trustCommand('trusted', 'Approve a new root, or trust a distrusted one again'),
  'roots distrust': trustCommand('distrusted', 'Distrust a root, whatever later lists say'),
};
