namespace Eos.Tests.Support.Raft;

/// <summary>Thrown when a simulation violates a safety property.</summary>
internal sealed class Violation(string what) : Exception(what);
