/** The specification of directories that the gateway synchronises automatically. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type DirectoriesEvent, directoriesDecider, directorySchema } from '#domain/users/directories.ts';
import { specification } from '../specification.ts';

describe('a company directory', () => {
  const { given } = specification(directoriesDecider);
  const settings = directorySchema.parse({ name: 'Office', servers: ['ldaps://dc1.example.org'] });
  const configured: DirectoriesEvent = { type: 'DirectorySet', settings, at: 1 };
  const started: DirectoriesEvent = { type: 'DirectoryStarted', name: 'office', at: 2 };
  const isStarted = (...events: DirectoriesEvent[]) =>
    given(...events)
      .state()
      .get('office')?.isStarted;

  it('is configured once, and cannot share a list with another directory or between users and groups', () => {
    given().when({ type: 'SetDirectory', settings, at: 1 }).records(configured);
    given(configured).when({ type: 'SetDirectory', settings, at: 2 }).recordsNothing();
    const branch = { ...settings, name: 'Branch' };
    given(configured)
      .when({ type: 'SetDirectory', settings: branch, at: 2 })
      .refuses('list-of-another-directory');
    const sameList = { ...settings, groupsList: 'People' };
    given().when({ type: 'SetDirectory', settings: sameList, at: 2 }).refuses('malformed');
  });

  it('needs a new review if other users would be read or get a seat, but not after a password change', () => {
    given(configured).when({ type: 'StartDirectory', name: 'office', at: 2 }).records(started);
    assert.equal(isStarted(configured, started), true);
    const user = { dn: 'cn=reader', password: 'token' };
    assert.equal(isStarted(configured, started, { ...configured, settings: { ...settings, user } }), true);
    const seats = { groups: ['Staff'], takesOver: false };
    assert.equal(isStarted(configured, started, { ...configured, settings: { ...settings, seats } }), false);
    const follow = ['dc1.berlin.example.org'];
    assert.equal(isStarted(configured, started, { ...configured, settings: { ...settings, follow } }), false);
  });

  it('needs schema 2 only for a cloud directory', () => {
    const cloud = { provider: 'google', admin: 'reader@example.org' };
    const google: DirectoriesEvent = {
      ...configured,
      settings: directorySchema.parse({ name: 'Office', cloud }),
    };
    assert.equal(directoriesDecider.minSchemaVersion?.(configured), 1);
    assert.equal(directoriesDecider.minSchemaVersion?.(started), 1);
    assert.equal(directoriesDecider.minSchemaVersion?.(google), 2);
    assert.equal('cloud' in settings, false);
    assert.equal(isStarted(configured, started, google), false, 'a change to the cloud needs a new review');
  });

  it('is either an LDAP directory or a cloud directory with an HTTPS API', () => {
    const cloud = { provider: 'google', admin: 'reader@example.org' };
    for (const invalid of [
      {},
      { ...settings, cloud },
      { cloud, lookup: {} },
      { cloud: { ...cloud, apiUrl: 'http://a.example' } },
    ])
      assert.equal(
        directorySchema.safeParse({ name: 'Office', ...invalid }).success,
        false,
        JSON.stringify(invalid),
      );
  });

  it('is recorded as unreachable once, however often it is retried', () => {
    const condition = { kind: 'silent', since: 5, why: 'no answer' } as const;
    const reported: DirectoriesEvent = { type: 'DirectoryConditionTold', name: 'Office', condition, at: 6 };
    const report = { ...reported, type: 'TellDirectoryCondition' } as const;
    given(configured).when(report).records(reported);
    given(configured, reported)
      .when({ ...report, condition: { ...condition, since: 7, why: 'refused' } })
      .recordsNothing();
    given().when(report).refuses('no-such-directory');
  });
});
