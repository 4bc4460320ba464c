/**
 * Which of our OpenPGP keys says for partners that keys belong to our people, and to whom the operators trust.
 *
 * One stream. Whoever makes such a key appends with an expectation on it, so two gateways that do so at the same time do
 * not make two.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export const COMPANY_KEY_STREAM = 'company-key';

export interface ChooseCompanyKey {
  readonly type: 'ChooseCompanyKey';
  readonly keyId: string;
  readonly at: Instant;
}

export interface CompanyKeyChosen {
  readonly type: 'CompanyKeyChosen';
  readonly keyId: string;
  readonly at: Instant;
}

/** Its id; null before the first one is made. */
type CompanyKey = string | null;

export const companyKeyDecider: Decider<ChooseCompanyKey, CompanyKeyChosen, CompanyKey, never> = {
  zero: null,
  decide: ({ keyId, at }, present) =>
    keyId === present ? accept() : accept({ type: 'CompanyKeyChosen', keyId, at }),
  evolve: (_, { keyId }) => keyId,
  schemas: { CompanyKeyChosen: 1 },
};
