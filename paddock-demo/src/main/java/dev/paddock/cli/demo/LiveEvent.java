/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

/** An event of a {@link LiveDemo}. The lab's page gets its components as a JSON object. */
public interface LiveEvent {
  /** Returns the event's type, which is one of those that {@link LiveDemo} lists. */
  String t();

  /** A message for the user, of type {@code progress} or {@code error}. */
  record Message(String t, String text) implements LiveEvent {}
}
