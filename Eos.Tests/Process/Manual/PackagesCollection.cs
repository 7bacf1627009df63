namespace Eos.Tests.Processes;

/// <summary>
/// Runs the packaging tests sequentially, because <c>dotnet pack</c> writes into the project directories.
/// </summary>
[CollectionDefinition(Name)]
public sealed class PackagesCollection
{
    public const string Name = "packages";
}
