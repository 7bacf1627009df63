namespace Eos.Tests.Support;

/// <summary>
/// Tests that must not run in parallel with any other test: they pause nodes for longer than a lease, measure
/// wall-clock time, or measure the memory of the test process.
/// </summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class AloneCollection
{
    public const string Name = "alone";
}
