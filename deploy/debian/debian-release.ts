/** The Debian below the gateway in the container and on the disk image. */

/** Debian 13: the etcd of Debian 12 gets no fixes any more. */
export const SUITE = 'trixie';

/** For mmdebstrap. The day of the release, not that of the commit: what it makes stays the same until Debian changes a package. */
export const SUITE_SECONDS = Date.UTC(2025, 7, 9) / 1000;
