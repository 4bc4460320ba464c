/** The indicators of financial data: one person's pay, accounts, debts, loans, taxes or benefits, but not money in general. */
import type { Indicators } from './indicators.ts';
import {
  DUNNING_PHRASES,
  FINANCIAL_DOCUMENTS,
  FINANCIAL_FIGURES,
  FINANCIAL_MATTERS,
  MONEY_WORDS,
  OWN_ACCOUNTS,
  PAY_TERMS,
  PERSONAL_FINANCES,
} from './vocabulary/financial-terms.ts';
import { ENCLOSURE_WORDS } from './vocabulary/medical-documents.ts';
import {
  ADDRESSEE_WORDS,
  ENGLISH_TITLES,
  NAME_LABELS,
  OWNER_WORDS,
  SALUTATIONS,
} from './vocabulary/owner-signs.ts';
import { OWN_STATEMENTS, PERSON_STATEMENTS } from './vocabulary/person-signs.ts';

const MATTERS = ['list:template-pay-terms', 'list:template-financial-matters'];
const PRIVATE = [...MATTERS, 'list:template-financial-documents'];
const MONEY = [...MATTERS, 'list:template-money-words'];
const WRITER = ['list:template-own-statements', 'I', 'my'];
const OWNERS = ['list:template-owner-words', 'list:template-person-statements'];

export const FINANCE_INDICATORS: Indicators = {
  name: 'Financial data',
  lists: {
    'template-financial-documents': FINANCIAL_DOCUMENTS,
    'template-financial-figures': FINANCIAL_FIGURES,
    'template-financial-matters': FINANCIAL_MATTERS,
    'template-personal-finances': PERSONAL_FINANCES,
    'template-pay-terms': PAY_TERMS,
    'template-money-words': MONEY_WORDS,
    'template-own-accounts': OWN_ACCOUNTS,
    'template-dunning-phrases': DUNNING_PHRASES,
    'template-salutations': SALUTATIONS,
    'template-addressee-words': ADDRESSEE_WORDS,
    'template-name-labels': NAME_LABELS,
    'template-owner-words': OWNER_WORDS,
    'template-person-statements': PERSON_STATEMENTS,
    'template-own-statements': OWN_STATEMENTS,
    'template-enclosure-words': ENCLOSURE_WORDS,
  },
  alternatives: [
    // A number, or "your new salary".
    [
      {
        words: ['list:template-personal-finances'],
        detectors: ['payment-card', 'us-ssn', 'uk-nino', 'de-svnr', 'nl-bsn', 'ch-ahv'],
      },
    ],
    // Many signatures and invoices give up to three of the sender's own IBANs.
    [{ detectors: ['iban'], atLeast: 4 }],
    // "The tax return is attached."
    [{ words: ['list:template-financial-documents'], near: ['list:template-enclosure-words'], within: 50 }],
    // A payslip with "gross pay" and "net pay".
    [
      { words: ['list:template-financial-figures'], atLeast: 2 },
      {
        words: [
          'list:template-financial-documents',
          'list:template-financial-figures',
          'list:template-financial-matters',
        ],
        atLeast: 3,
      },
    ],
    // A table headed "Name, Department, Salary".
    [{ words: ['list:template-pay-terms'], near: ['list:template-name-labels'], within: 40 }],
    // "My mortgage", or "the payslip for Mr Lee".
    [{ words: PRIVATE, near: OWNERS, within: 30 }],
    // "Mrs Lee's salary".
    [
      { words: PRIVATE, near: ENGLISH_TITLES, within: 35 },
      { words: PRIVATE, near: ["'s"], within: 20 },
    ],
    // "Dear Mr Lee", and "your overdraft".
    [
      { words: ['list:template-salutations'] },
      { words: MATTERS, near: ['list:template-addressee-words'], within: 25 },
    ],
    // "Dear Mr Lee", and "final demand".
    [
      { words: ['list:template-dunning-phrases'] },
      { words: ['list:template-dunning-phrases', 'list:template-salutations'], atLeast: 2 },
    ],
    // "The bank charged my account a fee."
    [{ words: MONEY, near: ['list:template-own-accounts'], within: 400, atLeast: 3 }],
    // "I paid the lender, but the debt collectors still call."
    [
      { words: ['list:template-financial-matters'], near: WRITER, within: 200 },
      { words: MONEY, near: WRITER, within: 200, atLeast: 3 },
    ],
  ],
};
