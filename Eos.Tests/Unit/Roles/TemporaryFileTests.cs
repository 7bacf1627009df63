using Eos.Api;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit;

public sealed class TemporaryFileTests
{
    [Theory]
    [InlineData("._paper.docx .DS_Store .TemporaryItems paper.docx.sb-515b24a2-00Ug5l .~WRD0005", true, true)]
    [InlineData("~$paper.docx ~WRL0001.tmp 34429E5E.tmp Thumbs.db", true, true)]
    [InlineData(".~lock.paper.odt# .notes.swp .swo a.swpx .#notes", true, true)]
    [InlineData("4913 runs.db-journal runs.sqlite3-journal", false, true)]
    [InlineData("results.tmp notes~ .bashrc Cargo.lock data.sb-1.csv a._b movie.swf 14913", false, false)]
    public void Only_unmistakable_names_are_auxiliary(string names, bool isAuxiliary, bool isTemporaryOnMounts) =>
        Assert.All(names.Split(' '), name =>
            Assert.Equal(
                (isAuxiliary, isTemporaryOnMounts),
                (TemporaryNames.IsAuxiliary(name), TemporaryNames.Matches(name, isEmpty: false))
            )
        );

    [Theory]
    [InlineData("~$paper.docx", Ann, 59, true, false)]
    [InlineData("~$paper.docx", Ann, 61, true, true)]
    [InlineData("~$paper.docx", Bob, 1, true, true)]
    [InlineData("~$paper.docx", Ann, 1, false, true)]
    [InlineData("4913", Ann, 1, true, true)]
    public void An_auxiliary_file_skips_the_bin_if_its_creator_removes_it_by_WebDAV_within_an_hour(
        string name,
        uint remover,
        int minutes,
        bool isWebDav,
        bool isRecycled
    )
    {
        var lab = new LabInMemory();
        var path = $"{Lab}/{name}";
        lab.Put(Ann, path);
        lab.Eos.Now += TimeSpan.FromMinutes(minutes);

        lab.Eos.Must(h => new RemoveFile(h with { Claim = h.Claim with { HasNoModes = isWebDav } }, path), remover);

        Assert.Equal(isRecycled, lab.Listed(Ann).Contains(path));
    }
}
