using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests of feeds and of <c>eos sync</c>, which share an instance.</summary>
[CollectionDefinition(nameof(TreeCopyCollection))]
public sealed class TreeCopyCollection : ICollectionFixture<MountedInstance>;
