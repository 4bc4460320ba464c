/**
 * The company's OpenPGP key, which certifies our users' keys for partners and the keys that operators trust.
 *
 * One stream. Creating the key appends to it with an expected version, so two gateways cannot each create one
 * concurrently.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';

export const COMPANY_KEY_STREAM = 'company-key';

export type ChooseCompanyKey = Timed<{ type: 'ChooseCompanyKey'; keyId: string }>;

export type CompanyKeyChosen = Timed<{ type: 'CompanyKeyChosen'; keyId: string }>;

/** The state is the key's id, or null until one is created. */
export const companyKeyDecider: Decider<ChooseCompanyKey, CompanyKeyChosen, string | null> = {
  initialState: null,
  decide: ({ keyId, at }, current) =>
    keyId === current ? accept() : accept({ type: 'CompanyKeyChosen', keyId, at }),
  evolve: (_, { keyId }) => keyId,
  schemas: { CompanyKeyChosen: 1 },
};
