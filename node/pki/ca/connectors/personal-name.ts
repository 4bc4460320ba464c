/** The given name and surname for a certificate that names a person. */
import type { EnrolmentRequest } from './connector.ts';
import { IssuerError } from './session.ts';

const WORD = /\p{L}[\p{L}\p{M}'’-]*/u.source;
const TWO_WORDS = new RegExp(`^(?<givenName>${WORD}) (?<surname>${WORD})$`, 'u');
const SURNAME_FIRST = new RegExp(
  `^(?<surname>${WORD}(?: ${WORD})*), ?(?<givenName>${WORD}(?: ${WORD})*)$`,
  'u',
);

/** Throws if the name is missing or ambiguous, because a public CA must revoke a certificate with a wrong name. */
export function parsePersonalName(user: Pick<EnrolmentRequest, 'commonName' | 'givenName' | 'surname'>): {
  readonly givenName: string;
  readonly surname: string;
} {
  const name = (user.commonName ?? '').trim().replace(/\s+/g, ' ');
  const { givenName, surname } =
    user.givenName && user.surname
      ? user
      : ((TWO_WORDS.exec(name) ?? SURNAME_FIRST.exec(name))?.groups ?? {});
  if (givenName && surname) return { givenName, surname };
  const reason = `this product certifies a person; set the user's name to "Surname, Given names", without titles`;
  throw new IssuerError('refused', reason);
}
