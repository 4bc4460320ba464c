/** The released spellings of the actions on a waiting message. Clients, other gateways and stored data rely on each of them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseAction, RELEASED_SPELLINGS, spell } from '#domain/mail/action-spellings.ts';
import { REMOVAL_KINDS } from '#domain/mail/message-actions.ts';

describe('the actions on a waiting message', () => {
  it('keep the spellings of version 1.0.0', () => {
    assert.deepEqual(
      RELEASED_SPELLINGS.map(
        ({ location, action, ...spellings }) => `${location} ${action}: ${new URLSearchParams(spellings)}`,
      ),
      [
        'queue retry: api=retry&event=QueuedMailRetried&command=retry',
        'queue hold: api=stop&event=QueuedMailStopped&command=hold',
        'queue release: api=resume&command=release',
        'queue delete: api=remove&event=QueuedMailDeleted&command=delete',
        'queue bounce: api=giveBack&event=QueuedMailReturned&command=return',
        'quarantine release: api=release&event=HeldMailReleased&trace=released',
        'quarantine skip-rule: api=pastRule&event=HeldMailReleased&trace=released-past-rule',
        'quarantine bounce: api=sendBack&event=HeldMailReturned&trace=returned',
        'quarantine delete: api=drop&event=HeldMailDropped&trace=dropped',
      ],
    );
  });

  it('are told apart by their location, and by their spelling in the API', () => {
    for (const row of RELEASED_SPELLINGS) {
      assert.equal(spell(row.location, row.action), row);
      assert.equal(parseAction('api', row.api), row);
    }
  });

  it('resolve an ambiguous spelling by where it occurs: the API, a command or an event', () => {
    assert.equal(parseAction('api', 'release').location, 'quarantine');
    assert.equal(parseAction('command', 'release').location, 'queue');
    assert.equal(parseAction('event', 'HeldMailReleased').action, 'release');
  });

  it('remove a message only by a deletion or a bounce', () => {
    assert.deepEqual(REMOVAL_KINDS.toSorted(), [
      'HeldMailDropped',
      'HeldMailReturned',
      'QueuedMailDeleted',
      'QueuedMailReturned',
    ]);
  });
});
