namespace Eos.Tests.Support;

/// <summary>
/// Runs tests that start Akka clusters one at a time. Too many clusters on two cores miss heartbeats.
/// </summary>
[CollectionDefinition(Name)]
public sealed class ClustersCollection
{
    public const string Name = "clusters";
}
