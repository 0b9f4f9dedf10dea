#!/usr/bin/env bash
# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# Usage: build/set-version.sh VERSION
#
# Sets Paddock's version in every POM and in the manual. A release also gets today's date as the
# time of the files in its jars. A snapshot does not replace a release in the manual, because
# users should depend on the release.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.."

if [ $# != 1 ] || [[ ! $1 =~ ^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z]+(\.[0-9A-Za-z]+)*)*$ ]]; then
  echo "Usage: build/set-version.sh VERSION, such as 1.2.0, 1.2.0-RC1 or 1.3.0-SNAPSHOT" >&2
  exit 2
fi

# The changelog and the decision records speak of earlier versions.
# shellcheck disable=SC2016 # the variables are Perl's
find . \( -name target -o -name node_modules -o -name .git -o -name CHANGELOG.md -o -name decisions \) -prune -o \
  \( -name pom.xml -o -name '*.md' \) -print0 |
  VERSION=$1 TODAY=$(date -u +%F) xargs -0 perl -e '
    my $snapshot = $ENV{VERSION} =~ /-SNAPSHOT$/;
    my $before = qr{
      <artifactId>paddock-[\w-]+</artifactId>\s*<version>
      | dev\.paddock:paddock-[\w-]+:
      | `dev\.paddock`\ and\ the\ version\ `
    }x;
    for my $file (@ARGV) {
      open my $in, "<", $file or die "$file: $!\n";
      my $old = do { local $/; <$in> };
      my $version = $snapshot && $file =~ /\.md$/ ? qr/\d[\w.-]*-SNAPSHOT/ : qr/\d[\w.-]*\w/;
      (my $new = $old) =~ s/$before\K$version/$ENV{VERSION}/g;
      $new =~ s/<project\.build\.outputTimestamp>\K[^<]+(?=<\/)/$ENV{TODAY}T00:00:00Z/ unless $snapshot;
      next if $new eq $old;
      open my $out, ">", $file or die "$file: $!\n";
      print $out $new;
      close $out or die "$file: $!\n";
      print substr($file, 2), "\n";
    }'
