using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests that share an instance. A test may kill the first node if it starts that node again.</summary>
[CollectionDefinition(nameof(MountCollection))]
public sealed class MountCollection : ICollectionFixture<MountedInstance>;

/// <summary>
/// Tests that count the requests at the first node. Their instance has no failovers, which would move the mounts to
/// another node, and no snapshots or recycle bins, whose services send requests.
/// </summary>
[CollectionDefinition(nameof(CountedMountCollection))]
public sealed class CountedMountCollection : ICollectionFixture<CountedInstance>;

public sealed class CountedInstance : MountedInstance
{
    protected override bool HasSnapshots => false;
}

/// <summary>The instance of <see cref="MountTimeoutTests"/>, where no restart extends the locks.</summary>
[CollectionDefinition(nameof(MountTimeoutCollection))]
public sealed class MountTimeoutCollection : ICollectionFixture<MountedInstance>;
