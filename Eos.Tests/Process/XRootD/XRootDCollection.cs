namespace Eos.Tests.Processes;

/// <summary>Shares a node among the tests of <c>root://</c> clients that only use their own paths.</summary>
[CollectionDefinition(Name)]
public sealed class XRootDCollection : ICollectionFixture<OneNode>
{
    public const string Name = "xrootd";
}
