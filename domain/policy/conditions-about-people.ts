/** Conditions about who writes, who reads, and what is known of them. */
import { z } from 'zod';
import type { Matcher } from '#domain/formats/patterns/pattern.ts';
import {
  type ConditionRow,
  choice,
  type Says,
  type Seen,
  type Test,
  type Told,
  text,
  yesNo,
} from './condition-row.ts';
import { directionOf, type MailFacts, type RecipientFacts } from './facts.ts';
import { addressDoubts, askedProblems, compileAsked } from './named-lists.ts';

interface Addresses {
  test(matches: Matcher): Test;
  readonly sees: Seen;
  readonly texts: Told<Says>;
}

/**
 * `*` stands for any run of characters, `?` for one; `example.org` or `@example.org` for the whole domain,
 * `.example.org` for its subdomains; `/…/` is a regular expression (no look-around, no back reference); `list:NAME` for all
 * that is in a list of the book.
 */
const addresses = (row: Addresses): ConditionRow<string | string[]> => ({
  since: 1,
  schema: z.union([text, z.array(text).min(1)]),
  test: (asked, { lists }) => row.test(compileAsked(asked, 'address', lists)),
  sees: row.sees,
  problems: (asked, { lists }) => askedProblems(asked, 'address', lists),
  doubts: (asked, { lists }) => addressDoubts(asked, lists),
  field: { type: 'patterns' },
  begin: [], // Whatever stood here first would stay beside what is typed.
  texts: row.texts,
});

const METHODS = ['smime', 'openpgp', 'pdf', 'webmail'] as const;

const isSenderEnrolled = (mail: MailFacts, recipient: RecipientFacts): boolean =>
  mail.senderEnrolled && !recipient.senderIsOther;

export const ABOUT_PEOPLE = {
  direction: choice({
    since: 1,
    options: ['outgoing', 'incoming', 'internal'],
    test: (asked) => (mail, recipient) => directionOf(mail.zone, recipient.isOurs) === asked,
    sees: (mail, recipient) => directionOf(mail.zone, recipient.isOurs),
    texts: {
      en: {
        name: 'Direction',
        labels: { outgoing: 'outgoing', incoming: 'incoming', internal: 'internal' },
        says: {
          outgoing: 'the mail is outgoing',
          incoming: 'the mail is incoming',
          internal: 'the mail is internal',
        },
      },
      de: {
        name: 'Richtung',
        labels: { outgoing: 'ausgehend', incoming: 'eingehend', internal: 'intern' },
        says: {
          outgoing: 'die Mail geht hinaus',
          incoming: 'die Mail kommt herein',
          internal: 'die Mail ist intern',
        },
      },
      nl: {
        name: 'Richting',
        labels: { outgoing: 'uitgaand', incoming: 'inkomend', internal: 'intern' },
        says: {
          outgoing: 'de mail gaat naar buiten',
          incoming: 'de mail komt binnen',
          internal: 'de mail is intern',
        },
      },
    },
  }),
  sender: addresses({
    test: (matches) => (mail) =>
      [mail.sender, mail.author].some((address) => address !== null && matches(address)),
    sees: ({ sender, author }) => [...new Set([sender, author])].filter((one) => one !== null).join(', '),
    texts: {
      en: { name: 'Sender', says: 'the sender is {{value}}' },
      de: { name: 'Absender', says: 'der Absender ist {{value}}' },
      nl: { name: 'Afzender', says: 'de afzender is {{value}}' },
    },
  }),
  recipient: addresses({
    test: (matches) => (_mail, recipient) => matches(recipient.address),
    sees: (_mail, { address }) => address,
    texts: {
      en: { name: 'Recipient', says: 'the recipient is {{value}}' },
      de: { name: 'Empfänger', says: 'der Empfänger ist {{value}}' },
      nl: { name: 'Ontvanger', says: 'de ontvanger is {{value}}' },
    },
  }),
  possible: choice({
    since: 1,
    sinceOf: (asked) => (asked === 'webmail' ? 3 : 1),
    options: ['smime', 'openpgp', 'pdf', 'webmail', 'none'],
    test:
      (asked) =>
      (_mail, { possible }) =>
        asked === 'none' ? !possible.smime && !possible.openpgp : possible[asked] === true,
    sees: (_mail, { possible }) => METHODS.filter((method) => possible[method]).join(', ') || 'none',
    texts: {
      en: {
        name: 'Encryption possible',
        labels: {
          smime: 'by S/MIME',
          openpgp: 'by OpenPGP',
          pdf: 'as PDF',
          webmail: 'by webmail',
          none: 'not at all',
        },
        says: {
          smime: 'S/MIME is possible',
          openpgp: 'OpenPGP is possible',
          pdf: 'a PDF is possible',
          webmail: 'webmail is possible',
          none: 'no encryption is possible',
        },
      },
      de: {
        name: 'Verschlüsselung möglich',
        labels: {
          smime: 'mit S/MIME',
          openpgp: 'mit OpenPGP',
          pdf: 'als PDF',
          webmail: 'mit Webmail',
          none: 'gar nicht',
        },
        says: {
          smime: 'S/MIME ist möglich',
          openpgp: 'OpenPGP ist möglich',
          pdf: 'ein PDF ist möglich',
          webmail: 'Webmail ist möglich',
          none: 'keine Verschlüsselung ist möglich',
        },
      },
      nl: {
        name: 'Versleuteling mogelijk',
        labels: {
          smime: 'met S/MIME',
          openpgp: 'met OpenPGP',
          pdf: 'als PDF',
          webmail: 'met webmail',
          none: 'helemaal niet',
        },
        says: {
          smime: 'S/MIME is mogelijk',
          openpgp: 'OpenPGP is mogelijk',
          pdf: 'een PDF is mogelijk',
          webmail: 'webmail is mogelijk',
          none: 'geen versleuteling is mogelijk',
        },
      },
    },
  }),
  pdfPassword: yesNo({
    since: 1,
    is: (_mail, recipient) => recipient.hasPdfPassword,
    texts: {
      en: {
        name: 'PDF password known',
        yes: 'the partner has a PDF password',
        no: 'the partner has no PDF password yet',
      },
      de: {
        name: 'PDF-Passwort bekannt',
        yes: 'der Partner hat ein PDF-Passwort',
        no: 'der Partner hat noch kein PDF-Passwort',
      },
      nl: {
        name: 'PDF-wachtwoord bekend',
        yes: 'de partner heeft een PDF-wachtwoord',
        no: 'de partner heeft nog geen PDF-wachtwoord',
      },
    },
  }),
  webmailAccount: yesNo({
    since: 3,
    is: (_mail, recipient) => recipient.hasWebmailAccount === true,
    texts: {
      en: {
        name: 'Has a webmail account',
        yes: 'the partner has a webmail account',
        no: 'the partner has no webmail account yet',
      },
      de: {
        name: 'Hat ein Webmail-Konto',
        yes: 'der Partner hat ein Webmail-Konto',
        no: 'der Partner hat noch kein Webmail-Konto',
      },
      nl: {
        name: 'Heeft een webmailaccount',
        yes: 'de partner heeft een webmailaccount',
        no: 'de partner heeft nog geen webmailaccount',
      },
    },
  }),
  enrolled: choice({
    since: 1,
    options: ['sender', 'recipient'],
    test: (asked) => (mail, recipient) =>
      asked === 'sender' ? isSenderEnrolled(mail, recipient) : recipient.enrolled,
    sees: (mail, recipient) =>
      [
        ...(isSenderEnrolled(mail, recipient) ? ['sender'] : []),
        ...(recipient.enrolled ? ['recipient'] : []),
      ].join(', '),
    texts: {
      en: {
        name: 'Is listed under People',
        labels: { sender: 'the sender', recipient: 'the recipient' },
        says: {
          sender: 'the sender is listed under People',
          recipient: 'the recipient is listed under People',
        },
      },
      de: {
        name: 'Steht unter Personen',
        labels: { sender: 'der Absender', recipient: 'der Empfänger' },
        says: {
          sender: 'der Absender steht unter Personen',
          recipient: 'der Empfänger steht unter Personen',
        },
      },
      nl: {
        name: 'Staat onder Personen',
        labels: { sender: 'de afzender', recipient: 'de ontvanger' },
        says: { sender: 'de afzender staat onder Personen', recipient: 'de ontvanger staat onder Personen' },
      },
    },
  }),
  senderIsOurs: yesNo({
    since: 1,
    is: (mail, recipient) => mail.senderIsOurs && !recipient.senderIsOther,
    texts: {
      en: {
        name: 'Sender is in one of our domains',
        yes: 'the sender is in one of our domains',
        no: 'the sender is in none of our domains',
      },
      de: {
        name: 'Absender ist in einer unserer Domains',
        yes: 'der Absender ist in einer unserer Domains',
        no: 'der Absender ist in keiner unserer Domains',
      },
      nl: {
        name: 'Afzender is in een van onze domeinen',
        yes: 'de afzender is in een van onze domeinen',
        no: 'de afzender is in geen van onze domeinen',
      },
    },
  }),
  nullSender: yesNo({
    since: 1,
    is: (mail) => mail.sender === null,
    texts: {
      en: { name: 'Has no sender (MAIL FROM is empty)', yes: 'it has no sender', no: 'it has a sender' },
      de: {
        name: 'Hat keinen Absender (MAIL FROM ist leer)',
        yes: 'sie hat keinen Absender',
        no: 'sie hat einen Absender',
      },
      nl: {
        name: 'Heeft geen afzender (MAIL FROM is leeg)',
        yes: 'de mail heeft geen afzender',
        no: 'de mail heeft een afzender',
      },
    },
  }),
  isBounce: yesNo({
    since: 2,
    is: (mail) => mail.isBounce,
    texts: {
      en: {
        name: 'Is a delivery report of a mail system',
        yes: 'it is a delivery report of a mail system',
        no: 'it is no delivery report of a mail system',
      },
      de: {
        name: 'Ist ein Zustellbericht eines Mailsystems',
        yes: 'sie ist ein Zustellbericht eines Mailsystems',
        no: 'sie ist kein Zustellbericht eines Mailsystems',
      },
      nl: {
        name: 'Is een bezorgrapport van een mailsysteem',
        yes: 'het is een bezorgrapport van een mailsysteem',
        no: 'het is geen bezorgrapport van een mailsysteem',
      },
    },
  }),
} as const;
