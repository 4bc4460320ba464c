/**
 * PDF mail: password metadata (never the secrets) for each pair (one sender and one recipient, who share a PDF password),
 * invitations, lockouts, the policy and templates.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { type PdfAccess, pdfAccessDecider } from '#domain/partners/pdf/pdf-access.ts';
import { type PdfInvitation, pdfInvitationDecider } from '#domain/partners/pdf/pdf-invitation.ts';
import { type PdfPair, pdfPairDecider, wildcardSender } from '#domain/partners/pdf/pdf-pair.ts';
import { type PdfPolicy, pdfPolicySetting } from '#domain/partners/pdf/pdf-policy.ts';
import {
  DEFAULT_TEMPLATE,
  EMPTY_TEMPLATE,
  type TemplateRecord,
  templateDecider,
} from '#domain/partners/pdf/template-record.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { CategoryProjection, evolve } from './folds.ts';
import type { Projection, RecordedEvent } from './recorded-event.ts';

export type OpenInvitation = Exclude<PdfInvitation, { status: 'absent' }>;

interface SavedPdf {
  readonly pairs: ReadonlyMap<string, PdfPair>;
  readonly invitations: ReadonlyMap<string, PdfInvitation>;
  readonly accesses: ReadonlyMap<string, PdfAccess>;
  readonly templates: ReadonlyMap<string, TemplateRecord>;
  readonly policy: PdfPolicy;
}

const pairId = (sender: string, recipient: string): string =>
  `${addressKey(sender)}/${addressKey(recipient)}`;

export class PdfProjection implements Projection<SavedPdf> {
  readonly #pairs = new CategoryProjection('pdf-pair', pdfPairDecider);
  readonly #invitations = new CategoryProjection('pdf-invitation', pdfInvitationDecider);
  readonly #accesses = new CategoryProjection('pdf-access', pdfAccessDecider);
  readonly #templates = new CategoryProjection('pdf-template', templateDecider);
  policy: PdfPolicy = pdfPolicySetting.initialState;

  apply(event: RecordedEvent): void {
    if (event.stream === pdfPolicySetting.stream) this.policy = evolve(pdfPolicySetting, this.policy, event);
    this.#pairs.apply(event);
    this.#invitations.apply(event);
    this.#accesses.apply(event);
    this.#templates.apply(event);
  }

  save(): SavedPdf {
    return {
      pairs: this.#pairs.byId,
      invitations: this.#invitations.byId,
      accesses: this.#accesses.byId,
      templates: this.#templates.byId,
      policy: this.policy,
    };
  }

  restore(saved: SavedPdf): void {
    this.#pairs.restore(saved.pairs);
    this.#invitations.restore(saved.invitations);
    this.#accesses.restore(saved.accesses);
    this.#templates.restore(saved.templates);
    this.policy = saved.policy;
  }

  /**
   * The sender half of the password's pair: this sender or, if the policy says so, all senders. A recipient whose password
   * was imported for all senders keeps sharing one, except with senders who have their own.
   */
  resolvePairSender(sender: string, recipient: string, organisation: string | null): string {
    const anySender = wildcardSender(organisation ?? FIRST_ORGANISATION);
    if (this.policy.passwordPer === 'recipient') return anySender;
    const isImported = this.getPair(anySender, recipient).passwords.some(
      ({ origin }) => origin === 'imported',
    );
    return isImported && this.getPair(sender, recipient).passwords.length === 0 ? anySender : sender;
  }

  getPair(sender: string, recipient: string): PdfPair {
    return this.#pairs.getState(pairId(sender, recipient));
  }

  /** Excludes pairs whose passwords were erased. */
  *pairs(): Iterable<PdfPair> {
    for (const pair of this.#pairs.byId.values()) if (pair.passwords.length > 0) yield pair;
  }

  getInvitation(sender: string, recipient: string): PdfInvitation {
    return this.#invitations.getState(pairId(sender, recipient));
  }

  *openInvitations(): Iterable<OpenInvitation> {
    for (const invitation of this.#invitations.byId.values())
      if (invitation.status === 'open') yield invitation;
  }

  /** Keyed by stream id. */
  accesses(): Iterable<[string, PdfAccess]> {
    return this.#accesses.byId;
  }

  getAccess(sender: string, recipient: string): PdfAccess {
    return this.#accesses.getState(pairId(sender, recipient));
  }

  /**
   * A mail domain's template, else the default for all domains, else the built-in one. The default names the first
   * organisation, so no other uses it.
   */
  getTemplate(domain: string, organisation: string | null): TemplateRecord {
    const fallbackDomain =
      (organisation ?? FIRST_ORGANISATION) === FIRST_ORGANISATION ? DEFAULT_TEMPLATE : domain;
    return this.#templates.byId.get(domain) ?? this.#templates.byId.get(fallbackDomain) ?? EMPTY_TEMPLATE;
  }

  /** Keyed by domain, with `*` for the default. */
  templates(): Iterable<[string, TemplateRecord]> {
    return this.#templates.byId;
  }
}
