/** The plain settings in the file of `sealgate apply`: one value for the gateway, or one for each mail domain. */
import { z } from 'zod';
import { canonicalDomain } from '#domain/formats/address/address.ts';
import type { MailChecks } from '#domain/mail/dkim/mail-checks.ts';
import type { DigestSettings } from '#domain/mail/held-digest.ts';
import {
  ALL_DOMAINS,
  type NoticeTemplate,
  noticeProblems,
} from '#domain/partners/notices/notice-template.ts';
import { type PdfPolicy, pdfPolicyDecider, pdfPolicySchema } from '#domain/partners/pdf/pdf-policy.ts';
import { type WebmailPolicy, webmailPolicySchema } from '#domain/partners/webmail/webmail-policy.ts';
import type { CertificateProfile } from '#domain/pki/certificates/certificate-profile.ts';
import type { Seats } from '#domain/users/seats.ts';
import type { ConnectionRulesState } from '#node/admin/features/mail/connection-rules/connection-rules-service.ts';
import type { ProfileRow } from '#node/admin/features/pki/authorities/issuance-service.ts';
import { refusal } from '#node/admin/server/api/service-deps.ts';
import { isOrganizationIdentifier } from '#node/formats/crypto/x509/subject-profile.ts';
import { difference, overlaid } from './difference.ts';
import {
  checked,
  entriesOf,
  fieldOf,
  type Gateway,
  ownDomain,
  type Path,
  type Planning,
  type Section,
  type Step,
  surplus,
} from './section.ts';

interface Setting<Value> {
  readonly name: string;
  readonly schema: z.ZodType<Value>;
  present(gateway: Gateway): Promise<Value>;
  /** What the gateway would refuse beyond the schema. */
  check?(value: Value, planning: Planning, path: Path): void | Promise<void>;
  set(gateway: Gateway, value: Value, reason: string): Promise<unknown>;
}

/** Fields that the file does not name stay as they are. */
function setting<Value>({ name, schema, present, check, set }: Setting<Value>): Section {
  return {
    name,
    present,
    async plan(given, planning) {
      const before = await present(planning.gateway);
      const after = checked(planning, [name], schema, overlaid(before, given));
      if (after === undefined) return [];
      const lines = difference(before, after);
      if (lines.length === 0) return [];
      await check?.(after, planning, [name]);
      return [{ sign: '~', path: [name], lines, run: (reason) => set(planning.gateway, after, reason) }];
    },
  };
}

interface DomainSetting<Value> extends Pick<Setting<Value>, 'name' | 'check'> {
  /** Procedures, and the field of the first that takes the value. */
  readonly set: string;
  readonly remove: string;
  readonly field: string;
  present(gateway: Gateway): Promise<readonly (readonly [string, Value])[]>;
}

function domainSetting<Value>({ name, set, remove, field, present, check }: DomainSetting<Value>): Section {
  return {
    name,
    present: async (gateway) => Object.fromEntries(await present(gateway)),
    async plan(given, planning) {
      const { gateway } = planning;
      const all = new Map(await present(gateway));
      const nameOf = (written: string, path: Path) =>
        written === ALL_DOMAINS || all.has(written) ? written : ownDomain(planning, written, path);
      const entries = entriesOf(planning, given, { section: name, nameOf, schema: z.unknown() });
      const steps: Step[] = [];
      for (const [domain, { path, wanted }] of entries) {
        const after = checked(planning, path, fieldOf<Value>(set, field), overlaid(all.get(domain), wanted));
        const lines = difference(all.get(domain) ?? {}, after);
        if (after === undefined || (all.has(domain) && lines.length === 0)) continue;
        await check?.(after, planning, path);
        const run = (reason: string) => gateway.change(set, { domain, [field]: after, reason });
        steps.push({ sign: all.has(domain) ? '~' : '+', path, lines, run });
      }
      for (const domain of surplus(planning, name, all.keys(), entries))
        steps.push({
          sign: '-',
          path: [name, domain],
          lines: [],
          run: (reason) => gateway.change(remove, { domain, reason }),
        });
      return steps;
    },
  };
}

const webmailPolicy = setting<WebmailPolicy>({
  name: 'webmailPolicy',
  schema: webmailPolicySchema,
  present: (gateway) => gateway.query('webmail.policy'),
  check({ url }, { will }) {
    will.hasWebmail = url !== null;
  },
  set: (gateway, policy, reason) => gateway.change('webmail.setPolicy', { policy, reason }),
});

const pdfPolicy = setting<PdfPolicy>({
  name: 'pdfPolicy',
  // The gateway keeps `readOnline` only while it is true.
  schema: pdfPolicySchema.transform(({ readOnline, ...others }) =>
    readOnline ? { ...others, readOnline } : others,
  ),
  present: async (gateway) => (await gateway.query<{ policy: PdfPolicy }>('pdf.policy')).policy,
  check(policy, planning, path) {
    const command = { type: 'SetPdfPolicy', policy, hasWebmail: planning.will.hasWebmail, at: 0 } as const;
    const decision = pdfPolicyDecider.decide(command, pdfPolicyDecider.zero);
    if (decision.kind === 'refused') planning.problem(path, refusal(decision.refusal).message);
  },
  set: (gateway, policy, reason) => gateway.change('pdf.setPolicy', { policy, reason }),
});

const mailChecks = setting<MailChecks>({
  name: 'mailChecks',
  schema: z.strictObject({
    listeners: fieldOf<MailChecks['listeners']>('dkim.chooseChecks', 'listeners').transform((names) =>
      names === 'all' ? names : [...new Set(names)].sort(),
    ),
    seals: z.boolean(),
    sealer: z
      .string()
      .transform((written) => canonicalDomain(written) ?? written)
      .nullable(),
  }),
  present: async (gateway) => (await gateway.query<{ checks: MailChecks }>('dkim.state')).checks,
  async check({ listeners, sealer }, planning, path) {
    if (sealer !== null) ownDomain(planning, sealer, [...path, 'sealer']);
    const known = (await planning.gateway.query<ConnectionRulesState>('door.state')).listeners.map(
      ({ name }) => name,
    );
    for (const name of listeners === 'all' ? [] : listeners)
      if (!known.includes(name))
        planning.problem([...path, 'listeners'], `'${name}' is none of ${known.join(', ')}`);
  },
  set: (gateway, checks, reason) => gateway.change('dkim.chooseChecks', { ...checks, reason }),
});

const heldDigest = setting<DigestSettings | null>({
  name: 'heldDigest',
  schema: fieldOf('queue.setDigest', 'settings'),
  present: (gateway) => gateway.query('queue.digest'),
  check(settings, planning, path) {
    if (settings === null) return;
    for (const address of settings.to)
      ownDomain(planning, address.slice(address.indexOf('@') + 1), [...path, 'to']);
    try {
      new Intl.DateTimeFormat('en', { timeZone: settings.zone });
    } catch {
      planning.problem([...path, 'zone'], `${settings.zone} is no time zone: write it like Europe/Berlin`);
    }
  },
  set: (gateway, settings, reason) => gateway.change('queue.setDigest', { settings, reason }),
});

const ownerNotices = setting<boolean>({
  name: 'ownerNotices',
  schema: z.boolean(),
  present: async (gateway) => (await gateway.query<{ wanted: boolean }>('certificates.ownerNotices')).wanted,
  set: (gateway, wanted, reason) => gateway.change('certificates.chooseOwnerNotices', { wanted, reason }),
});

const seatLimit = setting<number | null>({
  name: 'seatLimit',
  schema: fieldOf('directory.limitSeats', 'limit'),
  present: async (gateway) => (await gateway.query<Seats>('directory.seats')).limit,
  set: (gateway, limit, reason) => gateway.change('directory.limitSeats', { limit, reason }),
});

const certificateProfiles = domainSetting<CertificateProfile>({
  name: 'certificateProfiles',
  ...{ set: 'issuance.setProfile', remove: 'issuance.removeProfile', field: 'profile' },
  present: async (gateway) =>
    (await gateway.query<ProfileRow[]>('issuance.profiles')).map((row) => [row.domain, row.profile]),
  check({ organization }, planning, path) {
    if (organization && !isOrganizationIdentifier(organization.identifier))
      planning.problem(
        [...path, 'organization', 'identifier'],
        'write it with its register and country, as in NTRNL-12345678',
      );
  },
});

type TemplateRows<Template> = readonly { readonly domain: string; readonly template: Template }[];

const noticeTemplates = domainSetting<NoticeTemplate>({
  name: 'noticeTemplates',
  ...{ set: 'notices.setTemplate', remove: 'notices.removeTemplate', field: 'template' },
  async present(gateway) {
    const { templates } = await gateway.query<{ templates: TemplateRows<NoticeTemplate> }>(
      'notices.templates',
    );
    return templates.map((row) => [row.domain, row.template]);
  },
  check(template, planning, path) {
    for (const { language, kind, word, problem } of noticeProblems(template))
      planning.problem(
        [...path, language, kind],
        `{${word}} ${problem === 'missing' ? 'is missing' : 'is not known here'}`,
      );
  },
});

const pdfTemplates = domainSetting<unknown>({
  name: 'pdfTemplates',
  ...{ set: 'pdf.setTemplate', remove: 'pdf.removeTemplate', field: 'template' },
  present: async (gateway) =>
    (await gateway.query<TemplateRows<unknown>>('pdf.templates')).map((row) => [row.domain, row.template]),
});

/** That of PDF mail may need the address of webmail. */
export const SETTING_SECTIONS: readonly Section[] = [
  ...[webmailPolicy, pdfPolicy, pdfTemplates, noticeTemplates, certificateProfiles],
  ...[mailChecks, heldDigest, ownerNotices, seatLimit],
];
