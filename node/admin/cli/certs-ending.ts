/** `sealgate certs ending`: what ends within some days, and who has to do something. */

import type { EndingRow } from '#node/pki/ca/expiries.ts';
import { type Command, table, timeText, typedNumber, UsageError } from './command.ts';
import { longList, pagedRows, shownOf } from './list-options.ts';

const DAYS = 30;
const SORTS = { of: 'name', ends: 'endsAtMs' };

const BY_ROOT = "renewed by itself, or see 'sealgate authorities' when the root's key is in a safe";

const NEXT: Readonly<Record<EndingRow['what'], string>> = {
  'own-certificate': 'renewed by itself',
  'own-imported-certificate': 'import a new one, or the gateway makes its own',
  'own-openpgp': 'renewed by itself',
  'partner-certificate': 'comes with a signed mail of the partner, or ask for it',
  'partner-openpgp': 'ask the partner for the prolonged key',
  'own-authority': BY_ROOT,
  'own-list': BY_ROOT,
  'trust-anchor': 'import the new certificate of this authority and trust it',
  'own-server': 'renewed by itself',
  'cloud-certificate': 'order a new one for the same name: sealgate cloud certificate',
  'server-file': 'put a new file in its place, or use sealgate system upload',
};

export const certsEnding = longList(SORTS, {
  usage: 'certs ending [--days NUMBER] [--search TEXT]',
  does: `keys and certificates in use that end within so many days (default: ${DAYS}), and what to do`,
  options: ['days', 'search'],
  async run(context) {
    const { print, options } = context;
    const days = typedNumber(options.days ?? DAYS);
    if (!Number.isInteger(days) || days < 0) throw new UsageError('--days is a number of days');
    const search = String(options.search ?? '');
    const page = await pagedRows<EndingRow>(context, SORTS, 'certificates.endings', { search, days });
    const cells = page.rows.map((row) => [
      timeText(row.endsAtMs).slice(0, 10),
      row.what.replaceAll('-', ' '),
      row.name,
      NEXT[row.what],
    ]);
    print(page, [...table(['ends', 'what', 'of', 'then'], cells), shownOf(page)]);
    return true;
  },
});

export const certsOwnerNotices: Command = {
  usage: 'certs owner-notices [yes|no] [--reason TEXT]',
  does: 'whether your people are told by mail when a certificate of theirs ends that the gateway cannot renew',
  options: ['reason'],
  async run({ admin, words, options, print }) {
    const [answer] = words;
    if (answer !== undefined && answer !== 'yes' && answer !== 'no')
      throw new UsageError('yes or no is needed');
    if (answer !== undefined) {
      const request = { wanted: answer === 'yes', reason: String(options.reason ?? '') };
      await admin.change('certificates.chooseOwnerNotices', request);
    }
    const state = await admin.query<{ wanted: boolean }>('certificates.ownerNotices');
    print(state, [state.wanted ? 'people are told' : 'people are not told']);
    return true;
  },
};
