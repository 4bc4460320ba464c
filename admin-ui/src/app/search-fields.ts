/** The form fields that the global search finds, in addition to the settings in `sealgate.yaml` and the on/off switches. */
import type { TFunction } from 'i18next';

interface SearchableForm {
  /** The name of its page in `navigation.ts`. */
  readonly page: string;
  readonly tab?: string;
  /** Translation keys: of one label, or of a group of labels. */
  readonly labels: readonly string[];
}

export const SEARCHABLE_FORMS: readonly SearchableForm[] = [
  {
    page: 'policy',
    tab: 'settings',
    labels: [
      'commands.title',
      'lists.title',
      'namedDays.title',
      'knownPictures.title',
      'weakCiphers.title',
      'meetingRequests.title',
      'autocrypt.title',
      'commandsMayUnprotect.title',
      'detachKeys.title',
      'unpackWinmail.title',
      'conversations.title',
      'contentNotices.title',
    ],
  },
  {
    page: 'policy',
    tab: 'notifications',
    labels: [
      'notices.title',
      'branding',
      'branding.contact',
      'pdf.template.logo',
      'pdf.template.company',
      'pdf.template.accent',
    ],
  },
  { page: 'policy', labels: ['action.field'] },
  { page: 'quarantine', labels: ['digest.title'] },
  { page: 'pdf', tab: 'policy', labels: ['pdf.policy'] },
  { page: 'pdf', tab: 'templates', labels: ['pdf.template.title', 'pdf.template.page', 'pdf.template.text'] },
  { page: 'webmail', tab: 'policy', labels: ['webmail.policy'] },
  { page: 'webmail', tab: 'sms', labels: ['sms.field'] },
  { page: 'webmail', tab: 'contact', labels: ['contact.page', 'contact.uploadLinks', 'contact.limit'] },
  { page: 'trusted', labels: ['publicRoots.settings'] },
  { page: 'authorities', labels: ['issuers.field'] },
  { page: 'timeStamps', labels: ['timeStamps.field'] },
  { page: 'users', labels: ['seats.title'] },
  { page: 'delegates', labels: ['deputies.field'] },
  {
    page: 'domains',
    labels: ['domains.language', 'domains.recipients', 'domains.keys', 'domains.tlsPolicy'],
  },
  { page: 'routes', labels: ['routes.field'] },
  { page: 'listeners', labels: ['listeners.field', 'submission.field'] },
  { page: 'limits', labels: ['limits.field', 'providers.field'] },
  { page: 'connectionRules', labels: ['connectionRules.form.field'] },
  { page: 'devices', labels: ['devices.field'] },
  { page: 'scanners', labels: ['scanners.field'] },
  { page: 'network', labels: ['network.field'] },
  { page: 'backup', labels: ['backup.field'] },
  { page: 'cluster', labels: ['serviceAddress.field'] },
  { page: 'alerts', labels: ['alarms.field'] },
  {
    page: 'signIn',
    labels: [
      'provider.field',
      'signInSettings.secondFactor',
      'signInSettings.initialPasswordHours',
      'signInSettings.callsPerMinute',
      'signInSettings.confirmDangerous',
    ],
  },
];

// A group of translations also holds buttons, toasts and help texts. These patterns exclude them by key and by text.
const NOT_A_LABEL = /^(?:save|never)|Help$/;
const SENTENCE = /\.$|\{\{/;

export function fieldLabels(t: TFunction, { labels }: SearchableForm): string[] {
  return labels.flatMap((key) => {
    const texts: unknown = t(key, { returnObjects: true });
    if (typeof texts === 'string') return [texts];
    return Object.entries(texts as object).flatMap(([name, text]) =>
      typeof text === 'string' && !NOT_A_LABEL.test(name) && !SENTENCE.test(text) ? [text] : [],
    );
  });
}
