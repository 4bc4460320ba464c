/** Conditions about the mail itself and how it came in. */
import { z } from 'zod';
import { compilePart } from '#domain/formats/patterns/pattern.ts';
import { attachment } from './attachment-condition.ts';
import { type ConditionRow, choice, type Says, text, yesNo } from './condition-row.ts';
import { KEY_COMMAND_WORDS } from './key-commands.ts';
import { label } from './label-condition.ts';
import { askedOf, askedProblems, compileAsked, quoteDoubts } from './named-lists.ts';
import { time } from './time-condition.ts';
import { listener, submittedBy } from './way-in-conditions.ts';

export const FIELD_NAME = /^[!-9;-~]{1,76}$/;
const MEGABYTE = 1024 * 1024;

const subjectContains: ConditionRow<string> = {
  since: 1,
  schema: text,
  // `*` is an ordinary character here, as it always was; in a list it is not.
  test: (asked, { lists }) => {
    const [name] = askedOf(asked, 'part', lists).names;
    if (name !== undefined) {
      const matches = lists.matcher(name, 'part');
      return (mail) => matches(mail.subject);
    }
    const matches = compilePart(asked);
    return (mail) => matches(mail.subject);
  },
  sees: ({ subject }) => subject,
  problems: (asked, { lists }) => askedProblems(asked, 'part', lists),
  doubts: (asked, { lists }) => quoteDoubts(asked, 'part', lists),
  field: { type: 'text' },
  begin: 'confidential',
  texts: {
    en: { name: 'Subject contains', says: 'the subject contains “{{value}}”' },
    de: { name: 'Betreff enthält', says: 'der Betreff enthält „{{value}}“' },
    nl: { name: 'Onderwerp bevat', says: 'het onderwerp bevat ‘{{value}}’' },
  },
};

const command: ConditionRow<string> = {
  since: 1,
  schema: text,
  test: (asked) => (mail) => mail.commands.has(asked),
  sees: ({ commands }) => [...commands].join(', '),
  problems: (asked, { commands }) =>
    Object.hasOwn(commands, asked) ? [] : [`no command '${asked}' is defined`],
  field: { type: 'command', own: KEY_COMMAND_WORDS },
  begin: '',
  texts: {
    en: { name: 'Subject command', says: 'the subject has the command {{value}}' },
    de: { name: 'Kommando im Betreff', says: 'der Betreff hat das Kommando {{value}}' },
    nl: { name: 'Commando in het onderwerp', says: 'het onderwerp heeft het commando {{value}}' },
  },
};

const sizeOver: ConditionRow<number> = {
  since: 1,
  schema: z.number().int().nonnegative(),
  test: (asked) => (mail) => mail.sizeBytes > asked,
  sees: ({ sizeBytes }) => String(sizeBytes),
  field: { type: 'megabytes' },
  begin: 10 * MEGABYTE,
  texts: {
    en: { name: 'Larger than', says: 'it is larger than {{value}} MB' },
    de: { name: 'Größer als', says: 'sie ist größer als {{value}} MB' },
    nl: { name: 'Groter dan', says: 'de mail is groter dan {{value}} MB' },
  },
};

interface HeaderTexts extends Says {
  readonly isThere: string;
}

const header: ConditionRow<{ name: string; matches?: string | undefined }, HeaderTexts> = {
  since: 1,
  schema: z.strictObject({ name: text, matches: text.optional() }),
  test: ({ name, matches }, { lists }) => {
    const test = matches === undefined ? () => true : compileAsked(matches, 'text', lists);
    return (mail) => mail.header(name).some((value) => test(value));
  },
  sees: (mail, _recipient, { name }) => mail.header(name).join(', '),
  problems: ({ matches = '' }, { lists }) => askedProblems(matches, 'text', lists),
  doubts: ({ name, matches = '' }, { lists }) => [
    ...(FIELD_NAME.test(name) ? [] : [`'${name}' can never be the name of a header field`]),
    ...quoteDoubts(matches, 'text', lists),
  ],
  field: { type: 'header' },
  begin: { name: 'X-Example' },
  texts: {
    en: {
      name: 'Header field',
      isThere: 'there is a header field {{field}}',
      says: 'the header field {{field}} matches {{value}}',
    },
    de: {
      name: 'Kopffeld',
      isThere: 'es gibt ein Kopffeld {{field}}',
      says: 'das Kopffeld {{field}} passt zu {{value}}',
    },
    nl: {
      name: 'Kopveld',
      isThere: 'er is een kopveld {{field}}',
      says: 'het kopveld {{field}} past bij {{value}}',
    },
  },
};

const always: ConditionRow<true> = {
  since: 1,
  schema: z.literal(true),
  test: () => () => true,
  sees: () => '',
  field: { type: 'nothing' },
  begin: true,
  texts: {
    en: { name: 'Always', says: 'always' },
    de: { name: 'Immer', says: 'immer' },
    nl: { name: 'Altijd', says: 'altijd' },
  },
};

export const ABOUT_MAIL = {
  subjectContains,
  command,
  isEncrypted: yesNo({
    since: 1,
    is: (mail) => mail.isEncrypted,
    texts: {
      en: { name: 'Is encrypted already', yes: 'it is encrypted already', no: 'it is not encrypted yet' },
      de: {
        name: 'Ist schon verschlüsselt',
        yes: 'sie ist schon verschlüsselt',
        no: 'sie ist noch nicht verschlüsselt',
      },
      nl: {
        name: 'Is al versleuteld',
        yes: 'de mail is al versleuteld',
        no: 'de mail is nog niet versleuteld',
      },
    },
  }),
  isSigned: yesNo({
    since: 1,
    is: (mail) => mail.isSigned,
    texts: {
      en: { name: 'Is signed already', yes: 'it is signed already', no: 'it is not signed yet' },
      de: { name: 'Ist schon signiert', yes: 'sie ist schon signiert', no: 'sie ist noch nicht signiert' },
      nl: {
        name: 'Is al ondertekend',
        yes: 'de mail is al ondertekend',
        no: 'de mail is nog niet ondertekend',
      },
    },
  }),
  isCalendar: yesNo({
    since: 1,
    is: (mail) => mail.isCalendar,
    texts: {
      en: { name: 'Is a meeting request', yes: 'it is a meeting request', no: 'it is no meeting request' },
      de: {
        name: 'Ist eine Terminanfrage',
        yes: 'sie ist eine Terminanfrage',
        no: 'sie ist keine Terminanfrage',
      },
      nl: {
        name: 'Is een vergaderverzoek',
        yes: 'het is een vergaderverzoek',
        no: 'het is geen vergaderverzoek',
      },
    },
  }),
  sizeOver,
  attachment,
  priority: choice({
    since: 1,
    options: ['high', 'normal', 'low'],
    test: (asked) => (mail) => mail.priority === asked,
    sees: (mail) => mail.priority,
    texts: {
      en: {
        name: 'Priority',
        labels: { high: 'high', normal: 'normal', low: 'low' },
        says: { high: 'its priority is high', normal: 'its priority is normal', low: 'its priority is low' },
      },
      de: {
        name: 'Wichtigkeit',
        labels: { high: 'hoch', normal: 'normal', low: 'niedrig' },
        says: {
          high: 'ihre Wichtigkeit ist hoch',
          normal: 'ihre Wichtigkeit ist normal',
          low: 'ihre Wichtigkeit ist niedrig',
        },
      },
      nl: {
        name: 'Prioriteit',
        labels: { high: 'hoog', normal: 'normaal', low: 'laag' },
        says: {
          high: 'de prioriteit is hoog',
          normal: 'de prioriteit is normaal',
          low: 'de prioriteit is laag',
        },
      },
    },
  }),
  sensitivity: choice({
    since: 1,
    options: ['personal', 'private', 'company-confidential'],
    test: (asked) => (mail) => mail.sensitivity === asked,
    sees: (mail) => mail.sensitivity ?? '',
    texts: {
      en: {
        name: 'Sensitivity',
        labels: { personal: 'personal', private: 'private', 'company-confidential': 'company confidential' },
        says: {
          personal: 'its sensitivity is personal',
          private: 'its sensitivity is private',
          'company-confidential': 'its sensitivity is company confidential',
        },
      },
      de: {
        name: 'Vertraulichkeit',
        labels: { personal: 'persönlich', private: 'privat', 'company-confidential': 'firmenvertraulich' },
        says: {
          personal: 'ihre Vertraulichkeit ist persönlich',
          private: 'ihre Vertraulichkeit ist privat',
          'company-confidential': 'ihre Vertraulichkeit ist firmenvertraulich',
        },
      },
      nl: {
        name: 'Vertrouwelijkheid',
        labels: {
          personal: 'persoonlijk',
          private: 'privé',
          'company-confidential': 'bedrijfsvertrouwelijk',
        },
        says: {
          personal: 'de vertrouwelijkheid is persoonlijk',
          private: 'de vertrouwelijkheid is privé',
          'company-confidential': 'de vertrouwelijkheid is bedrijfsvertrouwelijk',
        },
      },
    },
  }),
  label,
  header,
  time,
  listener,
  submittedBy,
  peerTls: yesNo({
    since: 1,
    is: (mail) => mail.peerTls,
    texts: {
      en: {
        name: 'Came encrypted (TLS)',
        yes: 'it came over an encrypted connection',
        no: 'it came over an unencrypted connection',
      },
      de: {
        name: 'Kam verschlüsselt (TLS)',
        yes: 'sie kam über eine verschlüsselte Verbindung',
        no: 'sie kam über eine unverschlüsselte Verbindung',
      },
      nl: {
        name: 'Kwam versleuteld (TLS)',
        yes: 'de mail kwam over een versleutelde verbinding',
        no: 'de mail kwam over een onversleutelde verbinding',
      },
    },
  }),
  always,
} as const;
