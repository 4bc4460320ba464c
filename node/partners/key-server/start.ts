/**
 * The `publish` process: the public key server. It stores nothing, and queries `web` for one exact address or key at a
 * time (lookup/port.ts).
 */
import { createSecureContext, type SecureContext } from 'node:tls';
import type { OcspPort } from '#node/pki/revocation/ocsp-responder.ts';
import type { ServerCertificate } from '#node/pki/tls/certificate-folder.ts';
import { loadListenerCertificate } from '#node/pki/tls/listener-certificate.ts';
import { createDrillResponder } from '#node/platform/http/drill-responder.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import type { StartProcess } from '#node/platform/runtime/running-process.ts';
import { createDirectorySearch } from './ldap/search.ts';
import { startLdap } from './ldap/start-ldap.ts';
import { createPublicKeysClient } from './lookup/client.ts';
import { createRateLimitedLookup } from './lookup/rate-limit.ts';
import { startServer } from './server.ts';

const createTlsContext = (certificate: ServerCertificate): SecureContext =>
  createSecureContext({ ...certificate, minVersion: 'TLSv1.2' });

export const start: StartProcess = async (context) => {
  const { settings, layout, log } = context;
  if (!settings.publish) throw new Error('the settings have no `publish` section');
  const { address, ldapPort, ldapsPort, proxyProtocol } = settings.publish;
  const certificate = await loadListenerCertificate(context, 'publish');
  const keys = createPublicKeysClient(layout);
  const createLookup = (failureMessage: string) =>
    createRateLimitedLookup((error) => log.warn({ error: error.message }, failureMessage));
  const lookUp = createLookup('key lookup failed');
  const lookUpChallenge = createLookup('ACME challenge lookup failed');
  const ocsp = createIpcClient<OcspPort>(layout.ocspSocket);
  const server = await startServer(
    {
      settings: settings.publish,
      drill: createDrillResponder(settings.node, layout, log),
      keys,
      lookUp,
      log,
      findChallenge: (client, token) => lookUpChallenge(client, () => keys.keyAuthorization({ token })),
      handleOcsp: (request) => ocsp.call('respond', { request }),
      lookUpStatus: createLookup('OCSP request failed'),
    },
    certificate,
  );
  let secureContext = certificate.initial && createTlsContext(certificate.initial);
  const search = createDirectorySearch({ keys, lookUp }, () => secureContext !== null);
  const ldapOptions = { address, port: ldapPort, tlsPort: ldapsPort, proxyProtocol };
  const ldapServer = await startLdap(
    ldapOptions,
    { search, secureContext: () => secureContext, SNICallback: certificate.SNICallback },
    log,
  );
  certificate.onChange((next) => {
    secureContext = next && createTlsContext(next);
    server.useCertificate(next);
  });
  log.info(
    { url: server.url, http: server.plainUrl, ldap: ldapServer.port, ldaps: ldapServer.tlsPort },
    'key server',
  );
  return {
    reload: certificate.reload,
    async stop() {
      certificate.stop();
      await Promise.all([server.stop(), ldapServer.stop()]);
      keys.close();
      ocsp.close();
    },
  };
};
