/** The plain settings in the `sealgate apply` file, in the order in which they are applied. */

import { z } from 'zod';
import { LOG_SETTINGS, previewSetting } from '#domain/admin/settings/log-settings.ts';
import { canonicalDomain } from '#domain/formats/address/address.ts';
import type { DeclaredSetting } from '#domain/kernel/setting.ts';
import { contactSetting } from '#domain/partners/contact/contact-settings.ts';
import { findNoticeProblems, type NoticeTemplate } from '#domain/partners/notices/notice-template.ts';
import { omitUnusedSettings, pdfPolicySchema, pdfPolicySetting } from '#domain/partners/pdf/pdf-policy.ts';
import { omitEmptyFields, templateSchema } from '#domain/partners/pdf/template-record.ts';
import { webmailPolicySetting } from '#domain/partners/webmail/webmail-policy.ts';
import { ownerNoticesSetting } from '#domain/pki/certificates/owner-notice.ts';
import { discoverySetting } from '#domain/pki/discovery/discovery-settings.ts';
import { EVERY_DOMAIN } from '#domain/pki/partners/first-use.ts';
import { seatLimitSetting } from '#domain/users/seats.ts';
import type { Api, Input } from '#node/admin/client/api.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { isOrganizationIdentifier } from '#node/formats/crypto/x509/subject-profile.ts';
import { declaredSettingSection, domainSettingSection, settingSection } from './build-section.ts';
import { diff } from './diff.ts';
import {
  inputSchema,
  namesToPrune,
  type Path,
  parseEntries,
  parseOwnDomain,
  type Section,
  type Step,
} from './section.ts';

const domainKeyDiscovery = declaredSettingSection(discoverySetting, {
  fetchCurrent: async (api) => (await api.discovery.state.query()).settings,
});

const webmailPolicy = declaredSettingSection(webmailPolicySetting, {
  fetchCurrent: (api) => api.webmail.policy.query(),
  updatePlannedState({ url }, { plannedState }) {
    plannedState.webmailUrl = url;
  },
});

const pdfPolicy = declaredSettingSection(pdfPolicySetting, {
  schema: pdfPolicySchema.transform(omitUnusedSettings),
  fetchCurrent: async (api) => (await api.pdf.policy.query()).policy,
  updatePlannedState(policy, { plannedState }) {
    plannedState.pdf = policy;
  },
  check(policy, context, path) {
    const hasWebmail = context.plannedState.webmailUrl !== null;
    const command = { value: policy, hasWebmail, at: 0 };
    const decision = pdfPolicySetting.decide(command, pdfPolicySetting.initialState);
    if (decision.kind === 'refused') context.reportProblem(path, refusal(decision.refusal).message);
  },
  set: (api, policy, reason) =>
    api.pdf.setPolicy.mutate({ policy: { singleSignIn: false, ...policy }, reason }),
});

const contact = declaredSettingSection(contactSetting, {
  fetchCurrent: async (api) => (await api.contact.settings.query()).settings,
  check({ mailboxes = [] }, context, path) {
    for (const { address } of mailboxes)
      parseOwnDomain(context, address.slice(address.lastIndexOf('@') + 1), [...path, 'mailboxes']);
  },
});

const mailChecks = settingSection({
  name: 'mailChecks',
  schema: z.strictObject({
    listeners: inputSchema('dkim.chooseChecks', 'listeners').transform((names) =>
      names === 'all' ? names : [...new Set(names)].sort(),
    ),
    seals: z.boolean(),
    sealer: z
      .string()
      .transform((rawName) => canonicalDomain(rawName) ?? rawName)
      .nullable(),
  }),
  fetchCurrent: async (api) => (await api.dkim.state.query()).checks,
  async check({ listeners, sealer }, context, path) {
    if (sealer !== null) parseOwnDomain(context, sealer, [...path, 'sealer']);
    const state = await context.api.door.state.query(); // `door` is the connection policy API (legacy name).
    const listenerNames = state.listeners.map(({ name }) => name);
    for (const name of listeners === 'all' ? [] : listeners)
      if (!listenerNames.includes(name))
        context.reportProblem([...path, 'listeners'], `'${name}' is not one of ${listenerNames.join(', ')}`);
  },
  set: (api, checks, reason) =>
    api.dkim.chooseChecks.mutate({ ...checks, reason } as Input<'dkim.chooseChecks'>),
});

const quarantineDigest = settingSection({
  name: 'heldDigest',
  schema: inputSchema('queue.setDigest', 'settings'),
  fetchCurrent: (api) => api.queue.digest.query(),
  check(settings, context, path) {
    if (settings === null) return;
    for (const address of settings.to)
      parseOwnDomain(context, address.slice(address.indexOf('@') + 1), [...path, 'to']);
    try {
      new Intl.DateTimeFormat('en', { timeZone: settings.zone });
    } catch {
      context.reportProblem([...path, 'zone'], `${settings.zone} is not a time zone such as Europe/Berlin`);
    }
  },
  set: (api, settings, reason) =>
    api.queue.setDigest.mutate({ settings, reason } as Input<'queue.setDigest'>),
});

const reportRecipients = settingSection({
  name: 'reportRecipients',
  schema: inputSchema('reports.setRecipients', 'to'),
  fetchCurrent: (api) => api.reports.recipients.query(),
  check(to, context, path) {
    for (const address of to) parseOwnDomain(context, address.slice(address.indexOf('@') + 1), path);
  },
  set: (api, to, reason) => api.reports.setRecipients.mutate({ to: [...to], reason }),
});

const publicRoots = settingSection({
  name: 'publicRoots',
  schema: z.strictObject({
    enabled: z.boolean(),
    additions: inputSchema('publicRoots.configure', 'additions'),
    url: inputSchema('publicRoots.configure', 'url'),
  }),
  async fetchCurrent(api) {
    const { enabled, additions, url } = await api.publicRoots.status.query();
    return { enabled, additions, url };
  },
  set: (api, settings, reason) => api.publicRoots.configure.mutate({ ...settings, reason }),
});

const seatLimit = declaredSettingSection(seatLimitSetting, {
  fetchCurrent: async (api) => (await api.directory.seats.query()).limit,
});

const certificateProfiles = domainSettingSection({
  name: 'certificateProfiles',
  schema: inputSchema('issuance.setProfile', 'profile'),
  set: (api, domain, profile, reason) => api.issuance.setProfile.mutate({ domain, profile, reason }),
  remove: (api, domain, reason) => api.issuance.removeProfile.mutate({ domain, reason }),
  fetchCurrent: async (api) => (await api.issuance.profiles.query()).map((row) => [row.domain, row.profile]),
  check({ organization }, context, path) {
    if (organization && !isOrganizationIdentifier(organization.identifier))
      context.reportProblem(
        [...path, 'organization', 'identifier'],
        'include the register and country, as in NTRNL-12345678',
      );
  },
});

const noticeTemplates = domainSettingSection({
  name: 'noticeTemplates',
  schema: inputSchema('notices.setTemplate', 'template'),
  set: (api, domain, template, reason) => api.notices.setTemplate.mutate({ domain, template, reason }),
  remove: (api, domain, reason) => api.notices.removeTemplate.mutate({ domain, reason }),
  async fetchCurrent(api) {
    const { templates } = await api.notices.templates.query();
    return templates.map((row) => [row.domain, row.template]);
  },
  check(template, context, path) {
    for (const { language, kind, word, problem } of findNoticeProblems(template as NoticeTemplate))
      context.reportProblem(
        [...path, language, kind],
        `{${word}} ${problem === 'missing' ? 'is missing' : 'is not a known placeholder'}`,
      );
  },
});

const pdfTemplates = domainSettingSection({
  name: 'pdfTemplates',
  schema: templateSchema.transform(omitEmptyFields),
  set(api, domain, fields, reason) {
    // The gateway would keep an omitted field.
    const template = { contact: {}, webmailUrl: null, portalUrl: null, ...fields };
    return api.pdf.setTemplate.mutate({ domain, template, reason });
  },
  remove: (api, domain, reason) => api.pdf.removeTemplate.mutate({ domain, reason }),
  fetchCurrent: async (api) => (await api.pdf.templates.query()).map((row) => [row.domain, row.template]),
});

const FIRST_USE_SECTION = 'trustOnFirstUse';

/** The default for all domains is listed only while it is on. */
async function fetchFirstUseSettings(api: Api): Promise<Map<string, boolean>> {
  const settings = await api.certificates.firstUse.query();
  const listed = settings.filter(({ domain, enabled }) => enabled || domain !== EVERY_DOMAIN);
  return new Map(listed.map(({ domain, enabled }) => [domain, enabled]));
}

const trustOnFirstUse: Section = {
  name: FIRST_USE_SECTION,
  fetchCurrent: async (api) => Object.fromEntries(await fetchFirstUseSettings(api)),
  async plan(input, context) {
    const current = await fetchFirstUseSettings(context.api);
    const parseName = (rawName: string, path: Path): string | null => {
      const domain = rawName === EVERY_DOMAIN ? rawName : canonicalDomain(rawName);
      if (domain === null) context.reportProblem(path, `${rawName} is not a domain name`);
      return domain;
    };
    const setFirstUse = (domain: string, enabled: boolean | null) => (reason: string) =>
      context.api.certificates.chooseFirstUse.mutate({ domain, enabled, reason });
    const entries = parseEntries(context, FIRST_USE_SECTION, input, parseName, z.boolean());
    const steps: Step[] = [];
    for (const [domain, { path, desired }] of entries) {
      const before = current.get(domain) ?? (domain === EVERY_DOMAIN ? false : undefined);
      if (desired === undefined || desired === before) continue;
      if (desired && context.plannedState.domains.has(domain))
        context.reportProblem(path, `${domain} is one of your own mail domains`);
      const sign = before === undefined ? '+' : '~';
      steps.push({ sign, path, lines: diff(before, desired), run: setFirstUse(domain, desired) });
    }
    for (const domain of namesToPrune(context, FIRST_USE_SECTION, current.keys(), entries))
      steps.push({ sign: '-', path: [FIRST_USE_SECTION, domain], lines: [], run: setFirstUse(domain, null) });
    return steps;
  },
};

/** The webmail policy comes first, because the PDF policy may need its URL. */
const ORDERED_SECTIONS: readonly Section[] = [
  domainKeyDiscovery,
  webmailPolicy,
  pdfPolicy,
  pdfTemplates,
  noticeTemplates,
  contact,
  certificateProfiles,
  publicRoots,
  mailChecks,
  quarantineDigest,
  declaredSettingSection(previewSetting),
  reportRecipients,
  declaredSettingSection(ownerNoticesSetting),
  trustOnFirstUse,
  seatLimit,
];

const needsSection = ({ name, admin }: DeclaredSetting<unknown>): boolean =>
  Boolean(admin.read && admin.change) && !ORDERED_SECTIONS.some((section) => section.name === name);

export const SETTING_SECTIONS: readonly Section[] = [
  ...ORDERED_SECTIONS,
  ...LOG_SETTINGS.filter(needsSection).map((declared) => declaredSettingSection<unknown>(declared)),
];
