/** Answers as released versions have stored them. The texts are literal, so that rewording one fails here. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  isHandshakeFailure,
  isQuarantineAnswer,
  isServerOutdated,
  isUntried,
} from '#node/storage/queue/queue-answer.ts';

const RELEASED = [
  {
    recognise: isQuarantineAnswer,
    answer: 'quarantined, not bounced, because SPF failed: 550 5.1.1 unknown',
  },
  { recognise: isHandshakeFailure, answer: 'TLS failed: connection closed during the handshake' },
  {
    recognise: isServerOutdated,
    answer: '451 4.3.3 the webmail server does not understand this message; upgrade the server',
  },
  { recognise: isUntried, answer: 'not tried yet' },
];

for (const { recognise, answer } of RELEASED)
  it(`recognises "${answer}", but not a server's reply`, () => {
    assert.equal(recognise(answer), true);
    assert.equal(recognise('451 4.7.0 TLS failed, quarantined, not tried yet'), false);
  });
