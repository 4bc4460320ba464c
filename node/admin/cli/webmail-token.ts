/** `sealgate webmail token`, on the machine of a webmail server: what the gateways need to know it, also while it runs. */
import { createHash, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { withDemoWebmail } from '#node/partners/webmail/demo-settings.ts';
import { newToken } from '#node/partners/webmail/link/pairing.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { type Command, UsageError } from './command.ts';
import { asOwnerOf } from './guard-root.ts';

export const webmailToken: Command = {
  usage: 'webmail token [--new-owner]',
  does: 'on the machine of a webmail server: a new token for `webmail add`, good for a day; --new-owner for another gateway or cluster than before',
  switches: ['new-owner'],
  async run({ settings, layout, options, print }) {
    const { webmail, hostname } = withDemoWebmail(settings);
    const certificate = asOwnerOf(layout.webmail, () =>
      readTextIfExists(join(layout.webmail, 'link-certificate.pem')),
    );
    if (!webmail || certificate === null)
      throw new UsageError(
        `there is no webmail server in ${layout.root}: start it first, or name its --config`,
      );
    const fingerprint = createHash('sha256').update(new X509Certificate(certificate).raw).digest('hex');
    const { linkHost: host = hostname, linkPort: port } = webmail;
    const forNewOwner = options['new-owner'] === true;
    const token = asOwnerOf(layout.webmail, () =>
      newToken(layout.webmail, { host, port, fingerprint }, { nowMs: Date.now(), forNewOwner }),
    );
    print({ token }, [`On a gateway, within a day: sealgate webmail add NAME ${token}`]);
    return true;
  },
};
