/** Mobile numbers: read as people type them, and stored in the international form of E.164, such as `+41791234567`. Pure. */

import { stripBidiControls } from '#domain/kernel/text/bidi.ts';

/** Country codes are prefix-free: those that do not have one or two digits have three. */
const COUNTRY_CODE = /^(?:[17]|2[07]|3[0-469]|4[013-9]|5[1-8]|6[0-6]|8[1246]|9[0-58]|[2-9]\d\d)/;
/** Countries in which a leading zero is part of the number. */
const LEADING_ZERO_COUNTRIES = ['39', '225', '229', '241', '242', '378'];
/** Countries in which mobile numbers are written without a trunk prefix. */
const NO_TRUNK_PREFIX_COUNTRIES = ['1', '30', '34', '39', '45', '47', '48', '65', '351', '352', '420', '852'];
/** The trunk prefixes other than `0`. */
const TRUNK_PREFIX: Readonly<Record<string, RegExp>> = { 1: /^1/, 36: /^06/ };
/** The possible lengths of a mobile number without its prefix, which reveal a lost digit or a repeated country code. */
const NATIONAL_LENGTHS: Readonly<Record<string, readonly number[]>> = {
  1: [10],
  30: [10],
  31: [9],
  32: [9],
  33: [9],
  34: [9],
  36: [9],
  39: [9, 10],
  41: [9],
  44: [10],
  45: [8],
  47: [8],
  48: [9],
  49: [10, 11],
  65: [8],
  351: [9],
  352: [9],
  420: [9],
  852: [8],
};

/** The country code of a number in international form, without the plus sign. */
export const getCountryCode = (number: string): string => COUNTRY_CODE.exec(number.slice(1))?.[0] ?? '';

/** Returns null unless the text is one complete number. A national number needs `defaultCountry`, such as `41`. */
export function parsePhoneNumber(text: string, defaultCountry: string | null): string | null {
  const compact = stripBidiControls(text.normalize('NFKC')).replace(/[\s()./\p{Pd}]/gu, '');
  const [, prefix, digits] = /^(\+|00)?(\d+)$/.exec(compact) ?? [];
  if (digits === undefined) return null;
  const country = prefix ? getCountryCode(`+${digits}`) : defaultCountry;
  if (!country) return null;
  // Otherwise `41791234567` would get a second country code.
  if (!prefix && !digits.startsWith('0') && !NO_TRUNK_PREFIX_COUNTRIES.includes(country)) return null;
  const nationalDigits = prefix ? digits.slice(country.length) : digits;
  // As in `+41 (0)79 …`.
  const national = LEADING_ZERO_COUNTRIES.includes(country)
    ? nationalDigits
    : nationalDigits.replace(TRUNK_PREFIX[country] ?? /^0/, '');
  const { length } = national;
  const lengthMax = prefix ? 15 - country.length : 11; // E.164 allows 15 digits in total.
  const isComplete = NATIONAL_LENGTHS[country]?.includes(length) ?? (length >= 7 && length <= lengthMax);
  return isComplete ? `+${country}${national}` : null;
}

/** Enough for its owner to recognise the number. */
export const maskPhoneNumber = (number: string): string =>
  `+${getCountryCode(number)} ••• ••${number.slice(-2)}`;
