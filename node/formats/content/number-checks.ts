/** The detectors' check digits. `stdnum` is imported by file, because its index loads the numbers of 90 countries. */
import { countrySpecs, isValidIBAN } from 'ibantools';
import { validate as validateAhv } from 'stdnum/lib/cjs/ch/ssn.js';
import { validate as validateSvnr } from 'stdnum/lib/cjs/de/svnr.js';
import { validate as validateNino } from 'stdnum/lib/cjs/gb/nino.js';
import { validate as validateSsn } from 'stdnum/lib/cjs/us/ssn.js';
import { weightedSum } from 'stdnum/lib/cjs/util/checksum.js';
import type { NumberChecks } from '#domain/policy/content/detector-forms.ts';

const CODE_OF_ZERO = 48;
const CODE_BEFORE_A = 64;

/** Implemented here because a table may hold many numbers to check, and `stdnum` takes several times as long for these sums. */
function passesModulus11(value: string, weights: readonly number[]): boolean {
  let sum = 0;
  for (let index = 0; index < weights.length; index += 1)
    sum += (value.charCodeAt(index) - CODE_OF_ZERO) * weights[index]!;
  return sum % 11 === 0;
}

function passesLuhn(value: string): boolean {
  let sum = 0;
  for (let index = 0; index < value.length; index += 1) {
    const product = (value.charCodeAt(value.length - 1 - index) - CODE_OF_ZERO) * (1 + (index % 2));
    sum += product > 9 ? product - 9 : product;
  }
  return sum % 10 === 0;
}

/** As in the NHS Data Model and Dictionary. */
const NHS_WEIGHTS = [10, 9, 8, 7, 6, 5, 4, 3, 2, 1];
/** The Dutch "elfproef", in which the last digit of a BSN is subtracted. */
const BSN_WEIGHTS = [9, 8, 7, 6, 5, 4, 3, 2, -1];

/** The guideline under section 290 of the German SGB V: the letter counts as two digits, its position in the alphabet. */
function isKvnr(value: string): boolean {
  const digits = String(value.charCodeAt(0) - CODE_BEFORE_A).padStart(2, '0') + value.slice(1, -1);
  return weightedSum(digits, { weights: [1, 2], modulus: 10, sumByDigit: true }) === Number(value.at(-1));
}

export const NUMBER_CHECKS: NumberChecks = {
  ibanLength: (country) => countrySpecs[country]?.chars ?? null,
  isValid: {
    iban: (value) => isValidIBAN(value),
    'payment-card': passesLuhn,
    'us-ssn': (value) => validateSsn(value).isValid,
    'uk-nhs': (value) => passesModulus11(value, NHS_WEIGHTS),
    'uk-nino': (value) => validateNino(value).isValid,
    'de-kvnr': isKvnr,
    'de-svnr': (value) => validateSvnr(value).isValid,
    'nl-bsn': (value) => passesModulus11(value, BSN_WEIGHTS),
    'ch-ahv': (value) => validateAhv(value).isValid,
  },
};
