using System.Text.RegularExpressions;

namespace Eos.Tests.Architecture;

/// <summary>Checks that all property tests honor <c>EOS_SEED</c>, so that they can be run with new seeds.</summary>
public sealed class SeedTests
{
    private const string Folder = "Eos.Tests/Properties";

    [Fact]
    public void Every_property_file_takes_its_seeds_from_Seeds() =>
        Assert.Empty(
            SourceTree.Of(Folder).Where(file => !Regex.IsMatch(file.Text, @"\bSeeds\.\w+\(")).Select(file => file.Path)
        );

    [Fact]
    public void No_property_test_chooses_its_own_seed() =>
        Assert.Empty(SourceTree.Lines(new Regex(@"new Random\(-?\d*\)|Random\.Shared|for \(var seed\b"), Folder));
}
