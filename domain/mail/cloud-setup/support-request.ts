/**
 * The text with which a customer asks Microsoft Support to enable the connector, which is made disabled in newer tenants.
 *
 * See: learn.microsoft.com/exchange/mail-flow-best-practices/use-connectors-to-configure-mail-flow/inbound-connector-faq.
 */
import { connectorsOf, type ExchangeSetup } from './exchange-setup.ts';

export function supportRequest(setup: ExchangeSetup): string {
  const { fromGateway } = connectorsOf(setup);
  return `Subject: Please enable an inbound connector of type OnPremises

Our tenant: ${setup.tenantId}
The connector: ${fromGateway.name}

We run an e-mail encryption gateway as an add-on service for Exchange Online, as described in "Integrate Microsoft 365 or Office 365 with an email add-on service". Mail that our people write is sent to the gateway by a mail flow rule, signed and encrypted there, and given back to Exchange Online. For this we need the inbound connector. It was created in a disabled state.

- The gateway proves itself by a TLS certificate of a public authority for the name ${setup.certificateName}. This name is an accepted domain of our tenant, and no other tenant uses it. SenderIPAddresses is empty.
- The gateway relays only mail of our own people. It sends no bulk mail.
- Our mail domains: ${setup.domains.join(', ')}

Please enable the connector, or tell us what is missing.
`;
}
