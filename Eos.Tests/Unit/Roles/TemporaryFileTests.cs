using Eos.Api;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit;

public sealed class TemporaryFileTests
{
    [Theory]
    [InlineData("._paper.docx .DS_Store .TemporaryItems paper.docx.sb-515b24a2-00Ug5l .~WRD0005", true)]
    [InlineData("~$paper.docx ~WRL0001.tmp 34429E5E.tmp Thumbs.db", true)]
    [InlineData(".~lock.paper.odt# .notes.swp .swo a.swpx .#notes", true)]
    [InlineData("4913 runs.db-journal runs.sqlite3-journal", false)]
    [InlineData("results.tmp notes~ .bashrc Cargo.lock data.sb-1.csv a._b movie.swf 14913", false)]
    public void Only_unmistakable_names_are_auxiliary(string names, bool isAuxiliary) =>
        Assert.All(names.Split(' '), name => Assert.Equal(isAuxiliary, TemporaryNames.IsAuxiliary(name)));

    /// <remarks>A mount of 0.8.0 calls such files temporary.</remarks>
    [Theory]
    [InlineData("~$paper.docx")]
    [InlineData("20270108.tmp")]
    [InlineData(".notes.swp")]
    [InlineData("4913")]
    public void A_file_goes_to_the_bin_whatever_its_name(string name)
    {
        var lab = new LabInMemory();
        var path = $"{Lab}/{name}";

        lab.Put(Ann, path);
        lab.Eos.Must(h => new RemoveFile(h with { Claim = h.Claim with { HasNoModes = true } }, path), Ann);
        lab.Put(Ann, path);
        lab.Eos.Must(h => new RemoveFile(h, path) { IsTemporary = true }, Ann);

        Assert.Equal([path, path], lab.Listed(Ann));
    }
}
