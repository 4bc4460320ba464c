/** The connector for each protocol. */
import type { ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import { acme } from './acme.ts';
import type { Connector } from './connector.ts';
import { digicert } from './digicert.ts';
import { est } from './est.ts';
import { scep } from './scep.ts';
import { swisssign } from './swisssign.ts';

export const CONNECTORS: Readonly<Record<ExternalIssuer['protocol'], Connector>> = {
  acme,
  digicert,
  est,
  scep,
  swisssign,
};
