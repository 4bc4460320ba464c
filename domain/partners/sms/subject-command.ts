/** The subject command with which a sender gives the recipient's mobile number: `{sms=+41…}` or `[sms:+41…]`. Pure. */

import { findCommandCandidates, textsInBraces } from '#domain/formats/mime/subject.ts';
import type { Language } from '#domain/kernel/language.ts';
import { noticeTexts } from '#domain/partners/notices/notice-texts.ts';
import { SMS_WORD } from '#domain/policy/commands/subject-commands.ts';
import { getCountryCode, parsePhoneNumber } from './phone-number.ts';
import { allowsCountry, type NumberRules } from './sms-settings.ts';

/** In the form that `removeCommands` expects. */
export const SMS_COMMAND_WORDS: readonly string[] = [SMS_WORD, '[sms:]'];

type UnusableNumber = { readonly kind: 'invalid' | 'country-not-allowed' };

/** The outcome of the command. `kept`: another number is known, which `number` shows masked. */
export type NumberOutcome =
  | UnusableNumber
  | { readonly kind: 'ambiguous' | 'unavailable' }
  | { readonly kind: 'stored' | 'kept'; readonly recipient: string; readonly number: string };

/** Returns null if the subject has no such command. Two different numbers are invalid. */
export function parseSubjectNumber(
  subject: string,
  rules: NumberRules,
): { readonly kind: 'number'; readonly number: string } | UnusableNumber | null {
  const braced = textsInBraces(subject).flatMap((text) => /^sms\s*=(.*)$/is.exec(text)?.[1] ?? []);
  const bracketed = findCommandCandidates(subject).includes('[sms:]')
    ? [...subject.matchAll(/[[［,]\s*sms\s*:([^[\]［］,]*)/gi)].map(([, text = '']) => text)
    : [];
  const numbers = new Set(
    [...braced, ...bracketed].map((text) => parsePhoneNumber(text, rules.defaultCountry)),
  );
  const [number] = numbers;
  if (number === undefined) return null;
  if (number === null || numbers.size > 1) return { kind: 'invalid' };
  return allowsCountry(rules, getCountryCode(number))
    ? { kind: 'number', number }
    : { kind: 'country-not-allowed' };
}

/** The paragraph for the notice to the sender. */
export const numberOutcomeText = (language: Language, { kind, ...params }: NumberOutcome): string =>
  noticeTexts(language)(`sms.number.${kind}`, params);
