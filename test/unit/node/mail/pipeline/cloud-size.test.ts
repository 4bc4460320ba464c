/** A message that a cloud would reject as too large is not encrypted first. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';
import type { Protector } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { withCloudSizeLimit } from '#node/mail/pipeline/protect/cloud-size-limit.ts';

const MEGABYTE = 1024 * 1024;
const protectedCopy = { chunks: [], sevenBit: true };
const protector: Protector = async () => protectedCopy;
const buildMessage = (megabytes: number) =>
  ({ octets: { sizeBytes: megabytes * MEGABYTE } }) as MessageVersion;
const group = {
  recipients: [{ address: 'bob@partner.example' }],
  copy: { protection: { encrypt: 'smime' } },
} as unknown as CopyGroup;

it("the size limit for a message routed through a cloud is a third below the cloud's own", async () => {
  const viaCloud = withCloudSizeLimit(protector, { in: {}, out: 'contoso' });
  assert.equal(await viaCloud(buildMessage(80), group, []), protectedCopy);
  const tooLarge = await viaCloud(buildMessage(83), group, []);
  assert.equal('failure' in tooLarge && tooLarge.failure, 'message-too-large');
  const direct = withCloudSizeLimit(protector, { in: { 'alice@contoso.example': 'contoso' }, out: null });
  assert.equal(await direct(buildMessage(83), group, []), protectedCopy);
});
