/** `sealgate contact`: the contact page, upload links and the sending limits of external users. */

import type { Api, Output } from '#node/admin/client/api.ts';
import {
  arg,
  type Commands,
  command,
  option,
  optionalReason,
  search,
  UsageError,
  variadicArg,
} from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { formatTime, table } from '../core/output.ts';
import { fetchPages, listOptions, printPage } from '../core/paging.ts';
import { parseSetting } from '../core/parse-setting.ts';
import { digits } from '../core/values.ts';

type Settings = Output<'contact.settings'>['settings'];

async function changeSettings(
  api: Api,
  reason: string | undefined,
  change: (current: Settings) => object,
): Promise<Output<'contact.settings'>> {
  const { settings } = await api.contact.settings.query();
  await api.contact.setSettings.mutate({ settings: { ...settings, ...change(settings) }, reason });
  return api.contact.settings.query();
}

const withoutAddress = ({ mailboxes }: Settings, address: string): Settings['mailboxes'] =>
  mailboxes.filter((mailbox) => mailbox.address.toLowerCase() !== address.toLowerCase());

export const commands: Commands = {
  'contact show': command({
    summary: 'Show the contact page, upload link settings and sending limits',
    supportsAt: true,
    async run({ api, print }) {
      const overview = await api.contact.settings.query();
      const { mailboxes, ...otherSettings } = overview.settings;
      print(
        overview,
        mailboxes.length === 0
          ? 'There is no contact page. See: sealgate contact add'
          : table(mailboxes, { label: (m) => m.label, address: (m) => m.address }),
        overview.urls,
        Object.entries(otherSettings).map(([key, value]) => `${key}=${value}`),
      );
    },
  }),

  'contact set': command({
    summary: 'Change upload link settings and sending limits',
    details: '`contact show` prints the keys. A limit of 0 means no limit.',
    args: { settings: variadicArg('KEY=VALUE') },
    options: { reason: optionalReason },
    async run({ api, print }, { settings, reason }) {
      const overview = await changeSettings(api, reason, ({ mailboxes: _, ...current }) =>
        Object.fromEntries(settings.map((setting) => parseSetting(setting, current))),
      );
      print(overview, 'changed');
    },
  }),

  'contact add': command({
    summary: "Add a mailbox to its domain's contact page, or change its label",
    details: 'Visitors see only the label.',
    args: { address: arg('ADDRESS'), label: arg('LABEL') },
    options: { reason: optionalReason },
    async run({ api, print }, { address, label, reason }) {
      const overview = await changeSettings(api, reason, (current) => ({
        mailboxes: [...withoutAddress(current, address), { address, label }],
      }));
      const { urls } = overview;
      print(
        overview,
        'added',
        urls.length > 0 ? urls : 'The page needs a webmail server and its public URL.',
      );
    },
  }),

  'contact remove': command({
    summary: 'Remove a mailbox from the contact page',
    args: { address: arg('ADDRESS') },
    options: { reason: optionalReason },
    async run({ api, print }, { address, reason }) {
      const overview = await changeSettings(api, reason, (current) => {
        const mailboxes = withoutAddress(current, address);
        if (mailboxes.length === current.mailboxes.length)
          throw new UsageError(`${address} is not on a contact page`);
        return { mailboxes };
      });
      print(overview, 'removed');
    },
  }),

  'contact links': command({
    summary: 'List upload links, newest first',
    options: { search, ...listOptions({ owner: 'owner', for: 'issuedTo', expires: 'expiresAtMs' }) },
    supportsAt: true,
    async run({ api, print }, input) {
      printPage(print, await fetchPages(input, (request) => api.contact.links.query(request)), {
        id: (r) => r.id,
        owner: (r) => r.owner,
        for: (r) => r.issuedTo,
        state: (r) => r.state,
        expires: (r) => formatTime(r.expiresAtMs),
      });
    },
  }),

  'contact create-link': command({
    summary: 'Create an upload link and show it once',
    details: 'OWNER is the user who receives the uploads, and ADDRESS the external user who gets the link.',
    args: { owner: arg('OWNER'), issuedTo: arg('ADDRESS') },
    options: { days: option(digits, 'Days until it expires (default: uploadDays)'), reason: optionalReason },
    async run({ api, print }, input) {
      const link = await api.contact.createLink.mutate(input);
      print(link, link.url);
    },
  }),

  'contact revoke-link': command({
    summary: 'Revoke an upload link',
    args: { id: arg('ID') },
    options: { reason: optionalReason },
    run: mutate((api) => api.contact.revokeLink, 'revoked'),
  }),
};
