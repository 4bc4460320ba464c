/**
 * The sections of the gateway's state for external users without keys: PDF mail and webmail. A `…Mark` field is a short
 * digest that reveals a change.
 */

import type { ReadModels } from './read-models.ts';
import { type StateRow, shortDigest } from './state-row.ts';

export const PDF_AND_WEBMAIL_ROWS = {
  pdfPairs: (models) =>
    [...models.pdf.pairs()].map(({ sender, recipient, language, passwords }) => {
      const last = passwords.at(-1);
      return {
        id: `${sender}/${recipient}`,
        passwords: passwords.length,
        origin: last?.origin ?? null,
        sinceMs: last?.since ?? null,
        expiresAtMs: last?.expiresAt ?? null,
        untilMs: last?.until ?? null,
        handedOver: last?.handedOver ?? false,
        language,
      };
    }),
  pdfInvitations: (models) =>
    [...models.pdf.openInvitations()].map(({ sender, recipient, invitedBy, since, expiresAt }) => ({
      id: `${sender}/${recipient}`,
      invitedBy,
      sinceMs: since,
      expiresAtMs: expiresAt,
    })),
  pdfSignIns: (models) =>
    [...models.pdf.accesses()].map(([pair, { failures, lockedUntil, lastLogin }]) => ({
      id: pair,
      failures,
      lockEndsAtMs: lockedUntil || null,
      signedInAtMs: lastLogin,
    })),
  pdfSettings: (models) => [
    { id: 'policy', ...models.pdf.policy },
    ...[...models.pdf.templates()].map(([domain, { logo, ...settings }]) => ({
      id: `template ${domain}`,
      ...settings,
      logo: logo?.type ?? null,
      logoMark: shortDigest(logo?.base64),
    })),
  ],
  // Omits the lock and its salt, which would allow offline password guessing.
  webmailAccounts: (models) =>
    [...models.webmail.accounts()]
      .filter(({ opened }) => opened > 0)
      .map((account) => ({
        id: [account.address, account.suffix].filter(Boolean).join('/'),
        state: account.status,
        openedAtMs: account.openedAt,
        passwordAtMs: account.passwordAt,
        ownPasswordAtMs: account.chosenAt,
        invitationEndsAtMs: account.invitedUntil,
        handedOver: account.handedOver,
        ...(account.isSuperseded && { superseded: true }),
        ...(account.isRecovered && { recovered: true }),
        secondStepRemovedAtVersion: account.twoFactorRemovedVersion || null,
        language: account.language,
      })),
  phoneNumbers: (models) =>
    [...models.phoneNumbers.byId].map(([id, { country, givenBy, secret, at }]) => ({
      id,
      country,
      sender: givenBy?.sender ?? null,
      numberMark: shortDigest(secret.nonce),
      sinceMs: at,
    })),
  smsSettings: ({ sms: { configuration } }) => [
    { id: 'settings', ...configuration.settings, secretMark: shortDigest(configuration.secret ?? undefined) },
  ],
  contactSettings: (models) => [{ id: 'settings', ...models.contact.settings }],
  uploadLinks: (models) =>
    [...models.contact.links].map(([id, { owner, issuedTo, createdAt, expiresAt, revokedAt }]) => {
      return { id, owner, issuedTo, createdAtMs: createdAt, expiresAtMs: expiresAt, revokedAtMs: revokedAt };
    }),
  webmailServers: (models) =>
    models.webmail.servers().map(({ name, host, port, fingerprint, since }) => ({
      id: name,
      host,
      port,
      fingerprint,
      sinceMs: since,
    })),
  webmailSettings: (models) => [{ id: 'policy', ...models.webmail.policy }],
} satisfies Record<string, (models: ReadModels) => readonly StateRow[]>;
