/** Recognises the errors that mean that an HSM key is missing, which no retry resolves. They arrive as text. */

import { KEY_NOT_IN_HSM_MESSAGE } from '#domain/policy/planning/quarantine-reason.ts';

export const MISSING_KEY_TEXTS = [
  KEY_NOT_IN_HSM_MESSAGE,
  'is in an HSM, and no HSM is set up on this gateway',
  'no HSM is set up on this gateway, and there is no other gateway',
  'the token has no such private key',
];
