/** The Debian release on which the container image and the disk image are based. */

/** Debian 13, because the etcd in Debian 12 no longer receives fixes. */
export const SUITE = 'trixie';

/**
 * The timestamp for mmdebstrap. Using the release date instead of the commit time keeps its output stable until Debian
 * updates a package.
 */
export const SUITE_RELEASE_EPOCH = Date.UTC(2025, 7, 9) / 1000;
