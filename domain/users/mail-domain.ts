/**
 * The life cycle of one of our mail domains: added, changed, removed. Only users in these domains can be enrolled.
 *
 * Stream `mail-domain/<domain>`, with the domain in canonical form (lower-case A-labels).
 */
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';
import type { Language } from '#domain/kernel/language.ts';
import { FIRST_ORGANISATION } from './organisation.ts';

export const mailDomainStream = (domain: string): string => `mail-domain/${domain}`;

export interface MailDomainSettings {
  /** Enrol a user automatically when a message first needs their keys. */
  readonly enrolAtFirstNeed: boolean;
  /** `two`: separate certificates for signing and encryption. */
  readonly certificatesPerPerson: 'one' | 'two';
  /** The default language for notices. */
  readonly language: Language;
}

/**
 * How recipients of incoming mail are verified before it is accepted: by asking the domain's mail server, against the
 * known users, or not at all.
 */
export const RECIPIENT_CHECKS = ['mail-server', 'people', 'none'] as const;
export type RecipientCheck = (typeof RECIPIENT_CHECKS)[number];
export const DEFAULT_RECIPIENT_CHECK: RecipientCheck = 'mail-server';

export type MailDomainCommand = Timed<
  | {
      type: 'AddMailDomain';
      domain: string;
      settings: MailDomainSettings;
      /** Defaults to the first organisation. */
      organisation?: string;
    }
  | { type: 'AssignOrganisation'; organisation: string }
  | { type: 'ChangeMailDomain'; settings: MailDomainSettings }
  | { type: 'SetRecipientCheck'; check: RecipientCheck }
  | { type: 'SetKeyPublication'; published: boolean }
  | { type: 'RemoveMailDomain' }
>;

export type MailDomainEvent = Timed<
  | { type: 'MailDomainAdded'; domain: string; settings: MailDomainSettings }
  | { type: 'OrganisationChosen'; organisation: string }
  | { type: 'MailDomainChanged'; settings: MailDomainSettings }
  | { type: 'RecipientCheckChosen'; check: RecipientCheck }
  | { type: 'PublicationChosen'; published: boolean }
  | { type: 'MailDomainRemoved' }
>;

/** "Ours" means a mail domain that this gateway serves. */
export type MailDomainRefusal = 'already-ours' | 'not-ours' | 'not-a-domain';

export type MailDomain =
  | { readonly status: 'absent' | 'removed' }
  | {
      readonly status: 'active';
      readonly domain: string;
      readonly settings: MailDomainSettings;
      /** Absent for the first organisation. */
      readonly organisation?: string;
      /** Absent if never set. */
      readonly recipientCheck?: RecipientCheck;
      /** Whether a key server may publish its users' public keys. Defaults to true. */
      readonly published?: boolean;
    };

/** RFC 5321 §2.3.5, RFC 1035 §2.3.4: labels of 1–63 letters, digits, hyphens; 253 octets in all; lower case. */
const CANONICAL_DOMAIN =
  /^(?=.{1,253}$)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)+$/;

export const mailDomainDecider: Decider<MailDomainCommand, MailDomainEvent, MailDomain, MailDomainRefusal> = {
  initialState: { status: 'absent' },
  schemas: {
    MailDomainAdded: 1,
    OrganisationChosen: 1,
    MailDomainChanged: 1,
    RecipientCheckChosen: 1,
    PublicationChosen: 1,
    MailDomainRemoved: 1,
  },

  decide(command, state) {
    if (command.type === 'AddMailDomain') {
      if (state.status === 'active') return refuse('already-ours');
      if (!CANONICAL_DOMAIN.test(command.domain)) return refuse('not-a-domain');
      const settings = pickSettings(command.settings);
      const { domain, organisation = FIRST_ORGANISATION, at } = command;
      const events: MailDomainEvent[] = [{ type: 'MailDomainAdded', domain, settings, at }];
      // Set atomically, so that another organisation's rules never apply to the domain's mail.
      if (organisation !== FIRST_ORGANISATION) events.push({ type: 'OrganisationChosen', organisation, at });
      return accept(...events);
    }
    if (state.status !== 'active') return refuse('not-ours');
    switch (command.type) {
      case 'ChangeMailDomain': {
        const settings = pickSettings(command.settings);
        if (isSameSettings(settings, state.settings)) return accept();
        return accept({ type: 'MailDomainChanged', settings, at: command.at });
      }
      case 'AssignOrganisation': {
        const { organisation, at } = command;
        if (organisation === (state.organisation ?? FIRST_ORGANISATION)) return accept();
        return accept({ type: 'OrganisationChosen', organisation, at });
      }
      case 'SetRecipientCheck': {
        const { check, at } = command;
        if (check === (state.recipientCheck ?? DEFAULT_RECIPIENT_CHECK)) return accept();
        return accept({ type: 'RecipientCheckChosen', check, at });
      }
      case 'SetKeyPublication': {
        const { published, at } = command;
        if (published === (state.published ?? true)) return accept();
        return accept({ type: 'PublicationChosen', published, at });
      }
      case 'RemoveMailDomain':
        return accept({ type: 'MailDomainRemoved', at: command.at });
    }
  },

  evolve(state, event) {
    switch (event.type) {
      case 'MailDomainAdded':
        return { status: 'active', domain: event.domain, settings: event.settings };
      case 'MailDomainChanged':
        return state.status === 'active' ? { ...state, settings: event.settings } : state;
      case 'OrganisationChosen':
        return state.status === 'active' ? { ...state, organisation: event.organisation } : state;
      case 'RecipientCheckChosen':
        return state.status === 'active' ? { ...state, recipientCheck: event.check } : state;
      case 'PublicationChosen':
        return state.status === 'active' ? { ...state, published: event.published } : state;
      case 'MailDomainRemoved':
        return { status: 'removed' };
    }
  },
};

function pickSettings(source: MailDomainSettings): MailDomainSettings {
  const { enrolAtFirstNeed, certificatesPerPerson, language } = source;
  return { enrolAtFirstNeed, certificatesPerPerson, language };
}

function isSameSettings(a: MailDomainSettings, b: MailDomainSettings): boolean {
  return (
    a.enrolAtFirstNeed === b.enrolAtFirstNeed &&
    a.certificatesPerPerson === b.certificatesPerPerson &&
    a.language === b.language
  );
}
