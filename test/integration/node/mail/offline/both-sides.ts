/** What senders, external users and operators do on either side of a cut. */
import assert from 'node:assert/strict';
import { pdfInvitationDecider, pdfInvitationStream } from '#domain/partners/pdf/pdf-invitation.ts';
import { currentPassword, pdfPairDecider, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import { pdfPolicySetting } from '#domain/partners/pdf/pdf-policy.ts';
import { executeErasure } from '#node/admin/features/users/erasure/execute-erasure.ts';
import { logIn } from '#node/partners/pdf-passwords/pair-login.ts';
import {
  ensurePassword,
  readPair,
  registerPartner,
  setPassword,
} from '#node/partners/pdf-passwords/pair-passwords.ts';
import { createKeyProvisioner } from '#node/pki/keyring/provision-keys.ts';
import { ensureSigningKeys } from '#node/pki/keyring/signing-keys.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { CutPair } from '#test/support/node/mail/offline/cut-pair.ts';

export type Side = 'voter' | 'standby';

export const SENDER = 'alice@example.org';
const POLICY = pdfPolicySetting.initialState;

export function bothSides(pair: CutPair) {
  const meta = () => pair.real.asActor('cli');
  const pairWith = (recipient: string) => ({ sender: SENDER, recipient });
  const current = async (side: Side, recipient: string) =>
    currentPassword(await readPair(pair[side].ledger, pairWith(recipient)), pair.voter.nowMs());
  const readPassword = (side: Side, recipient: string, version: number) =>
    pair[side].pdfKeys.pdfPassword({ stream: pdfPairStream(SENDER, recipient), version });

  return {
    current,
    readPassword,
    caughtUp: async (side: Side) =>
      pair[side].feed.waitForPosition((await pair[side].ledger.head()).position),
    /** The id of the key that signs a user's message, or null. */
    async sign(side: Side, address: string, method: 'smime' | 'openpgp') {
      await this.caughtUp(side);
      const gateway = pair[side];
      const keys = await ensureSigningKeys(
        { ...gateway, provision: createKeyProvisioner(gateway as never) },
        address,
        method,
      );
      return keys[method]?.keyId ?? null;
    },
    /** The password of the next PDF. */
    async pdf(side: Side, recipient: string) {
      const created = await ensurePassword(pair[side], POLICY, pairWith(recipient), 'spool', meta());
      assert.equal(created.kind, 'done');
      const { version } = created.password;
      return { version, text: await readPassword(side, recipient, version), sentAtMs: pair.voter.nowMs() };
    },
    async choose(side: Side, recipient: string, password: string) {
      const input = { password, origin: 'chosen', spoolId: '' } as const;
      assert.deepEqual(await setPassword(pair[side], POLICY, pairWith(recipient), input, meta()), {
        kind: 'done',
      });
    },
    voidPassword(side: Side, recipient: string) {
      const command = { type: 'VoidPdfPassword', by: 'sender', at: pair.voter.nowMs() } as const;
      return execute(pair[side].ledger, pdfPairDecider, pdfPairStream(SENDER, recipient), command, meta());
    },
    invite(side: Side, recipient: string) {
      const at = pair.voter.nowMs();
      const facts = {
        ...pairWith(recipient),
        spoolId: side,
        invitedBy: SENDER,
        expiresAt: at + 86_400_000,
        at,
      };
      const stream = pdfInvitationStream(SENDER, recipient);
      return execute(
        pair[side].ledger,
        pdfInvitationDecider,
        stream,
        { type: 'InvitePdfPartner', ...facts },
        meta(),
      );
    },
    register: (side: Side, recipient: string, password: string) =>
      registerPartner(pair[side], POLICY, pairWith(recipient), password, meta()),
    /** Signs in to the portal through the link in a PDF. */
    async signIn(
      side: Side,
      recipient: string,
      pdf: { version: number; sentAtMs: number },
      password: string,
    ) {
      const credentials = { password, messageSentAtMs: pdf.sentAtMs, offlinePasswordNumber: pdf.version };
      return (await logIn(pair[side], pairWith(recipient), credentials, meta())).kind;
    },
    erase(address: string) {
      const cluster = { view: async () => ({ mode: 'single' }) } as never;
      return executeErasure(
        { ...pair.voter, cluster, queryGateways: async () => [], eraseLocally: async () => {} },
        address,
        [],
        meta(),
      );
    },
  };
}
