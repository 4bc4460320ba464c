/** Which replies of a cloud mail server concern the gateway's identity rather than the message. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isAttributionError } from '#domain/mail/cloud/attribution-errors.ts';

it('recognises the replies of Microsoft and of Google’s relay', () => {
  for (const reply of [
    '550 5.7.64 TenantAttribution; Relay Access Denied',
    '550 5.7.51 TenantInboundAttribution; There is a partner connector configured',
    '550 5.7.68 TenantInboundAttribution; Direct Send not allowed for this organization',
    '530 5.7.57 Client not authenticated to send mail',
    '550-5.7.0 Mail relay denied [192.0.2.1]. Invalid credentials for relay for one of 550 5.7.0 the domains',
    '550-5.7.1 Invalid credentials for relay [192.0.2.1]. The IP address you have registered',
    '530-5.7.0 Authentication Required.',
    '554 5.7.1 <bob@partner.example>: Relay access denied',
  ])
    assert.ok(isAttributionError(reply), reply);
});

it('does not match rejections of a recipient or of the content, or a success reply', () => {
  for (const reply of [
    '550 5.4.1 Recipient address rejected: Access denied',
    '550 5.1.1 <5.7.64@example.org>: user unknown',
    '550 5.7.1 <"relay denied"@example.org>: rejected by a rule',
    '550 5.7.1 This message violates example.com email policy. - gcdp - gsmtp',
    '550 5.7.510 Access denied, example.org does not accept email over IPv6',
    '552 5.7.0 This message was blocked because its content presents a potential security issue',
    '250 2.0.0 OK 5.7.64',
  ])
    assert.ok(!isAttributionError(reply), reply);
});
