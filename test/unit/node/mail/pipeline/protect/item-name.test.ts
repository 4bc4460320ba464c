/** The names under which copies in webmail are recalled. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { getItemName } from '#node/mail/pipeline/protect/item-name.ts';

const FIRST_RUN = { header: { spoolId: 'id' } };
const RELEASED = { header: { spoolId: 'id', firstDecisions: [] } };

const nameFor = (message, address) =>
  getItemName(message, { encryptTo: [address], originalRecipients: [address] }, 0);

it('differ between the first run and each recipient who is released later', () => {
  const names = [
    nameFor(FIRST_RUN, 'a@x.example'),
    nameFor(RELEASED, 'b@x.example'),
    nameFor(RELEASED, 'c@x.example'),
  ];
  assert.equal(names[0], 'm.id.0');
  assert.equal(new Set(names).size, 3);
});

it('stay as an outdated gateway derives them, while there is one', () => {
  assert.equal(nameFor({ ...RELEASED, hasOutdatedGateway: true }, 'b@x.example'), 'm.id.0');
});
