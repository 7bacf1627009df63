namespace Eos.Tests.Processes;

/// <summary>
/// Tests that make packages run one after another: `dotnet pack` writes into the folders of the projects.
/// </summary>
[CollectionDefinition(Name)]
public sealed class PackagesCollection
{
    public const string Name = "packages";
}
