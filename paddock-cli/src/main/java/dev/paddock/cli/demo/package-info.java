/**
 * Implements {@code paddock demo}, which compares hand-written caching recipes with Paddock across
 * several JVMs.
 *
 * <ul>
 *   <li>{@code Experiments} lists the experiments, and {@code Verdicts} holds their pass criteria.
 *   <li>{@code Demo} runs in the coordinator process. Each experiment controls the workers through
 *       its {@code ExperimentContext}, and {@code Journal} collects their messages.
 *   <li>{@code WorkerCommand} runs in each worker process. Its {@code Callers} read through a
 *       {@code CacheReader}, which loads from the simulated database, {@code SimulatedDatabase}.
 *   <li>{@code Instruction} and {@code WorkerMessage} are the JSON protocol between the processes.
 * </ul>
 */
@NullMarked
package dev.paddock.cli.demo;

import org.jspecify.annotations.NullMarked;
