/**
 * The messages of HSM errors that are read back where only their text is left: in another gateway's response, and in the
 * reason for a deferral. Gateways of other versions write and read them too.
 */

import { KEY_NOT_IN_HSM_MESSAGE } from '#domain/policy/planning/quarantine-reason.ts';
import type { ErrorSubcode } from '#node/platform/ipc/error-subcode.ts';

export const KEY_NOT_IN_TOKEN = 'the token has no such private key';
export const KEY_WITHOUT_HSM = 'is in an HSM, and no HSM is set up on this gateway';
export const NO_HSM_ANYWHERE = 'no HSM is set up on this gateway, and there is no other gateway';
export const HSM_FAILED = 'the HSM cannot be used';

type HsmProblem = Extract<ErrorSubcode, `hsm-${string}`>;

/** If the text combines the messages of several gateways, the most serious counts. */
export function parseHsmProblem(text: string): HsmProblem | undefined {
  if (text.includes(KEY_NOT_IN_HSM_MESSAGE)) return 'hsm-key-lost';
  if ([KEY_NOT_IN_TOKEN, KEY_WITHOUT_HSM, NO_HSM_ANYWHERE].some((message) => text.includes(message)))
    return 'hsm-key-missing';
  return text.includes(HSM_FAILED) ? 'hsm-failed' : undefined;
}
