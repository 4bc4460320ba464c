/** The third step of the setup wizard: when to encrypt, what recipients without a key get, and what happens to the rest. */

import { splitList } from '#ui/components/use-form.ts';
import { CHECKED, type Field, type Question, radioField, type StepValues, textField } from './question.ts';
import type { Answers, SetupState } from './use-setup.ts';

const CONTENT_CATEGORIES = ['health', 'finance', 'legal'] as const;

type FieldName =
  | (typeof CONTENT_CATEGORIES)[number]
  | 'always'
  | 'keyword'
  | 'encryptUnreadable'
  | 'senders'
  | 'withoutKey'
  | 'weakEvidence'
  | 'otherMail'
  | 'checkRecipients'
  | 'journalArchives'
  | 'journalWithoutTls'
  | 'https'
  | 'terms'
  | 'proxies'
  | 'directory'
  | 'webmailUrl'
  | 'webmailPort';
type Values = StepValues<FieldName>;
type Choices = NonNullable<Answers['encryption']>;

const LOCAL_PROXY = '127.0.0.1';
const ADVANCED = { isAdvanced: true };

const checkbox = (name: FieldName): Field => ({ name, type: 'checkbox' });
const checkedIf = (isChecked: boolean): string => (isChecked ? CHECKED : '');

const searchesContent = (values: Values): boolean =>
  !values.always && CONTENT_CATEGORIES.some((name) => values[name]);

const sendsDoubtfulByWebmail = (values: Values): boolean =>
  searchesContent(values) && values.weakEvidence === 'webmail';

const usesBuiltInWebmail = (values: Values, { hasWebmailServer }: SetupState): boolean =>
  (values.withoutKey.startsWith('webmail') || sendsDoubtfulByWebmail(values)) && !hasWebmailServer;

const DEFAULT_CHOICES: Choices = {
  always: false,
  keyword: true,
  content: [],
  encryptUnreadable: true,
  senders: [],
  withoutKey: 'webmail-email',
  otherMail: 'unchanged',
  journalArchives: [],
};

function webmailFields({ https }: Values, { answers, hostname }: SetupState): (Field | false)[] {
  return [
    radioField('https', ['acme', 'proxy', 'upload']),
    https === 'acme' && { ...checkbox('terms'), isRequired: true },
    https === 'proxy' && textField('proxies', ['webmail.proxies'], { placeholder: LOCAL_PROXY }),
    textField('webmailUrl', ['webmail.url'], {
      ...ADVANCED,
      placeholder: `https://${answers.hostname ?? hostname}/`,
    }),
    textField('webmailPort', ['webmail.port'], ADVANCED),
    https === 'acme' && textField('directory', ['webmail.directory'], ADVANCED),
  ];
}

function toWebmailAnswer({ https, proxies, directory, webmailUrl, webmailPort }: Values): Answers['webmail'] {
  const site = { url: webmailUrl.trim() || undefined, port: webmailPort ? Number(webmailPort) : undefined };
  if (https === 'upload') return { kind: 'upload', ...site };
  if (https === 'proxy') return { kind: 'proxy', proxies: splitList(proxies.trim() || LOCAL_PROXY), ...site };
  // The form cannot be submitted unless the terms are accepted.
  return { kind: 'acme', agreesToTerms: true, directory: directory.trim() || undefined, ...site };
}

/** An untouched default stays unanswered, so that it does not replace a rule which an operator has edited. */
function toRecipientCheckAnswer({ checkRecipients }: Values, state: SetupState): Choices['checkRecipients'] {
  const isUntouched = !state.encryption?.checkRecipients && checkRecipients === state.checkRecipients;
  return isUntouched ? undefined : (checkRecipients as Choices['checkRecipients']);
}

export const encryptionQuestion: Question<FieldName> = {
  isTestable: false,
  isAnswered: ({ encryption, rules }) => Boolean(encryption ?? rules),

  initialValues({ answers, encryption, checkRecipients }) {
    const choices = encryption ?? DEFAULT_CHOICES;
    const { webmail } = answers;
    return {
      always: checkedIf(choices.always),
      keyword: checkedIf(choices.keyword),
      health: checkedIf(choices.content.includes('health')),
      finance: checkedIf(choices.content.includes('finance')),
      legal: checkedIf(choices.content.includes('legal')),
      encryptUnreadable: checkedIf(choices.encryptUnreadable),
      senders: choices.senders.join(', '),
      withoutKey: choices.withoutKey,
      weakEvidence: choices.weakEvidence ?? 'unencrypted',
      otherMail: choices.otherMail,
      checkRecipients: choices.checkRecipients ?? checkRecipients,
      journalArchives: choices.journalArchives.join(', '),
      journalWithoutTls: checkedIf(choices.journalWithoutTls === true),
      https: webmail?.kind ?? 'acme',
      terms: checkedIf(webmail?.kind === 'acme'),
      proxies: webmail?.kind === 'proxy' ? webmail.proxies.join(', ') : '',
      directory: (webmail?.kind === 'acme' && webmail.directory) || '',
      webmailUrl: webmail?.url ?? '',
      webmailPort: String(webmail?.port ?? ''),
    };
  },

  fields(values, state) {
    const isSelective = !values.always;
    return [
      { name: 'when', type: 'heading' },
      checkbox('always'),
      ...(isSelective ? [checkbox('keyword'), ...CONTENT_CATEGORIES.map(checkbox)] : []),
      searchesContent(values) && checkbox('encryptUnreadable'),
      searchesContent(values) && { name: 'ocr', type: 'ocrWarning' },
      isSelective && textField('senders', ['encryption.senders'], { isRequired: false }),
      isSelective && radioField('otherMail', ['unchanged', 'encrypt-if-possible']),
      radioField('withoutKey', ['webmail-email', 'webmail-sms', 'webmail-password', 'pdf', 'bounce']),
      searchesContent(values) &&
        radioField('weakEvidence', ['unencrypted', 'webmail'], { explainsAll: true }),
      sendsDoubtfulByWebmail(values) &&
        values.withoutKey === 'webmail-sms' && { name: 'weakEvidenceBySms', type: 'notice', tone: 'warn' },
      ...(usesBuiltInWebmail(values, state) ? webmailFields(values, state) : []),
      radioField('checkRecipients', ['look-alike', 'first-contact', 'off']),
      textField('journalArchives', ['encryption.journalArchives'], ADVANCED),
      values.journalArchives !== '' && { ...checkbox('journalWithoutTls'), ...ADVANCED },
    ];
  },

  toAnswers: (values, state) => ({
    encryption: {
      always: values.always === CHECKED,
      keyword: values.keyword === CHECKED,
      content: CONTENT_CATEGORIES.filter((name) => values[name] === CHECKED),
      encryptUnreadable: values.encryptUnreadable === CHECKED,
      senders: splitList(values.senders),
      withoutKey: values.withoutKey as Choices['withoutKey'],
      weakEvidence: sendsDoubtfulByWebmail(values) ? 'webmail' : undefined,
      otherMail: values.otherMail as Choices['otherMail'],
      checkRecipients: toRecipientCheckAnswer(values, state),
      journalArchives: splitList(values.journalArchives),
      journalWithoutTls: values.journalWithoutTls === CHECKED,
    },
    webmail: usesBuiltInWebmail(values, state) ? toWebmailAnswer(values) : null,
  }),
};
