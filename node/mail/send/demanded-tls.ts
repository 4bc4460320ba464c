/** What a failure of TLS means where more than opportunistic TLS was demanded: by the domain, or by the sender. */
import { ownAnswer } from './answer.ts';
import { DialError } from './dial-host.ts';
import type { LinkError } from './link.ts';
import type { TlsDemand } from './tls/tls-demand.ts';
import { NO_STARTTLS } from './tls/tls-fault.ts';

const DEMANDED_BY = {
  'mta-sts': "the domain's MTA-STS policy demands TLS with a valid certificate",
  dane: 'the domain demands TLS by DANE',
};

export function demandedByDomain(error: LinkError, { kind }: TlsDemand): DialError {
  if (kind === 'none' || !(error.isTlsFailure || error.code === NO_STARTTLS)) return error;
  return new DialError({ ...error.answer, text: `${error.answer.text} (${DEMANDED_BY[kind]})` });
}

/** Other servers of the domain are tried first; then the mail is returned, since no later try may send it otherwise either. */
export function notAsRequired(error: LinkError): DialError {
  if (!(error.isTlsFailure || error.code === NO_STARTTLS)) return error;
  const text = `the sender demands REQUIRETLS, and the next hop cannot do it: ${error.answer.text}`;
  return new DialError(ownAnswer('refused', '5.7.30', text));
}
