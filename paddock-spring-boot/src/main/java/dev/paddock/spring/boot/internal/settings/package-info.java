/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Reads the {@code paddock.*} properties, and reports mistakes in them.
 *
 * <ul>
 *   <li>{@code PaddockProperties} declares the properties. Those of caches are in {@code
 *       CacheSettings}, which also says which kinds of cache read each of them.
 *   <li>{@code PropertyBinding} and {@code CacheSettingsMap} bind the properties leniently.
 *   <li>{@code CacheOptions} and {@code LoadLimits} apply them, or throw an {@code
 *       InvalidPropertyException}.
 *   <li>{@code InactiveAutoConfiguration} and {@code InactiveSwitch} warn an application in which
 *       Paddock is switched off.
 *   <li>{@code DirectMemoryWarning} warns if the JVM leaves Lettuce too little direct memory.
 *   <li>{@code VersionCheck} refuses versions of Spring Boot and Lettuce that are too old.
 * </ul>
 */
@NullMarked
package dev.paddock.spring.boot.internal.settings;

import org.jspecify.annotations.NullMarked;
