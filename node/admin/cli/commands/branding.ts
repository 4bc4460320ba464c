/** `sealgate branding`: the parts of a domain's template that its emails and pages use. */

import { stringify } from 'yaml';
import type { Input, Output } from '#node/admin/client/api.ts';
import { arg, type Commands, command, flag, option, optionalReason, UsageError } from '../core/command.ts';
import { omitUndefined } from '../core/values.ts';
import { previewOptions } from './notices.ts';
import { logoFile } from './pdf.ts';

type Template = Input<'pdf.setTemplate'>['template'];

function toBranding({ page: _, texts, logo, ...rest }: Output<'pdf.templates'>[number]['template']): object {
  const footers = Object.entries(texts).flatMap(([language, { footer }]) =>
    footer ? [[language, footer]] : [],
  );
  return { ...rest, logo: logo?.type ?? null, footer: Object.fromEntries(footers) };
}

const emptyAsNull = (text: string | undefined): string | null | undefined => (text === '' ? null : text);

export const commands: Commands = {
  'branding list': command({
    summary: 'Print the branding of each mail domain as YAML',
    supportsAt: true,
    async run({ api, print }) {
      const rows = await api.pdf.templates.query();
      const byDomain = Object.fromEntries(rows.map(({ domain, template }) => [domain, toBranding(template)]));
      print(
        byDomain,
        rows.length === 0 ? '# no branding: domain names are shown' : stringify(byDomain).trimEnd(),
      );
    },
  }),

  'branding set': command({
    summary: "Change a mail domain's branding, or with * the default one",
    details:
      'Omitted options keep their values, and an empty text removes one. A domain that has its own branding takes ' +
      'nothing from the default one.',
    args: { domain: arg('DOMAIN') },
    options: {
      name: option('TEXT', "The organisation's name"),
      colour: option('#RRGGBB', 'Colour of headings and buttons'),
      logo: option(logoFile, 'PNG or JPEG logo'),
      removeLogo: flag('Show the name instead of a logo'),
      phone: option('NUMBER', 'Telephone number'),
      email: option('ADDRESS', 'Email address for questions'),
      address: option('TEXT', 'Postal address'),
      legalUrl: option('URL', 'Page with the legal notice'),
      privacyUrl: option('URL', 'Page with the privacy policy'),
      footer: option('TEXT', 'Footer, in the language of --language'),
      language: previewOptions.language,
      webmailUrl: option('URL', "The domain's own URL of webmail"),
      portalUrl: option('URL', "The domain's own URL of the reply portal"),
      reason: optionalReason,
    },
    async run({ api, print }, input) {
      const { phone, email, address, legalUrl, privacyUrl, footer, language, reason } = input;
      if (input.logo && input.removeLogo)
        throw new UsageError('--logo and --remove-logo are mutually exclusive');
      const domain =
        input.domain === '*' ? '*' : (URL.parse(`https://${input.domain}`)?.hostname ?? input.domain);
      const saved: Template =
        (await api.pdf.templates.query()).find((row) => row.domain === domain)?.template ?? {};
      const template: Template = {
        ...saved,
        ...omitUndefined({
          company: input.name,
          accent: emptyAsNull(input.colour?.toLowerCase()),
          logo: input.removeLogo ? null : input.logo,
          webmailUrl: emptyAsNull(input.webmailUrl),
          portalUrl: emptyAsNull(input.portalUrl),
        }),
        contact: { ...saved.contact, ...omitUndefined({ phone, email, address, legalUrl, privacyUrl }) },
        texts: { ...saved.texts, [language]: { ...saved.texts?.[language], ...omitUndefined({ footer }) } },
      };
      await api.pdf.setTemplate.mutate({ domain, template, reason });
      print({ domain }, 'saved');
    },
  }),
};
