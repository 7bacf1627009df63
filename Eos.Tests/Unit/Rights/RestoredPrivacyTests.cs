using Eos.Api;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests that a restore from a snapshot or the recycle bin opens nothing to the holders of shares.</summary>
public sealed class RestoredPrivacyTests
{
    private const string Top = $"{Homes}/ann/top",
        Sub = $"{Top}/sub",
        Doc = $"{Sub}/f";

    private readonly LabInMemory _lab = new();
    private readonly SnapshotsInMemory _tree;

    public RestoredPrivacyTests()
    {
        _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
        Eos.HasRoster = false;
        _lab.Run(Root, "space config default space.token.generation=1");
        _lab.Mkdir(Ann, Top);
        _lab.Mkdir(Ann, Sub);
        _lab.Put(Ann, Doc);
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData(Doc, "delete", true)]
    [InlineData(Sub, "delete", true)]
    [InlineData(Doc, "purge", true)]
    [InlineData(Doc, "close open purge", true)]
    [InlineData(Doc, "close delete", false)]
    [InlineData(Sub, "close delete", false)]
    [InlineData(Doc, "close purge", false)]
    [InlineData(Sub, "close purge", false)]
    [InlineData(Doc, "close", false)]
    [InlineData(Doc, "hide", false)]
    [InlineData(Sub, "hide", false)]
    [InlineData(Doc, "leave", false)]
    [InlineData(Sub, "leave", false)]
    public void A_copy_from_a_snapshot_is_as_private_as_its_original_last_was(string path, string steps, bool isOpen)
    {
        _lab.Run(Ann, $"share add {Top} --with=cem");
        _lab.Mkdir(Ann, $"{Top}/private", "700");
        Eos.Now += TimeSpan.FromSeconds(2);
        _tree.Create("s");
        foreach (var step in steps.Split(' '))
        {
            var answer = step switch
            {
                "delete" => Eos.Do(head => new RemoveTree(head, path), Ann),
                "purge" => Eos.Do(head => new RemoveTree(head, path) { IsForced = true }),
                "hide" => Eos.Do(head => new Rename(head, path, $"{Top}/private/moved", false), Ann),
                "leave" => Eos.Do(head => new Rename(head, path, $"{Homes}/ann/moved", false), Ann),
                _ => _lab.Try(Ann, $"share {step} {path}"),
            };
            Assert.IsNotType<Refused>(answer);
            Eos.ClearPathCache();
        }

        RestoreDoc();

        Assert.Equal((true, isOpen), (_lab.Reads(Ann, Doc), _lab.Reads(Cem, Doc)));
        Assert.Equal(isOpen ? [] : [path], new[] { Sub, Doc }.Where(Differs));

        bool Differs(string one)
        {
            var plan = _lab.Run(Ann, $"snapshot compare {one} {Top}/.snap/s{one[Top.Length..]} --default=original");
            return RestoreItem.Parse(plan.Records[0]).Warning.StartsWith("not restored");
        }
    }

    [Theory]
    [InlineData(Doc)]
    [InlineData(Sub)]
    public void What_was_deleted_before_a_share_comes_back_private(string deleted)
    {
        _tree.Create("s");
        _lab.Remove(Ann, deleted);
        _lab.Run(Ann, $"share add {Top} --with=cem");

        RestoreDoc();
        Assert.Equal((true, false), (_lab.Reads(Ann, Doc), _lab.Reads(Cem, Doc)));
        _lab.Run(Ann, $"share open {deleted}");
        Eos.ClearPathCache();
        Assert.True(_lab.Reads(Cem, Doc));
    }

    [Fact]
    public void A_file_that_is_overwritten_stays_open_to_a_newer_share()
    {
        _tree.Create("s");
        _lab.Put(Ann, Doc);
        _lab.Run(Ann, $"share add {Top} --with=cem");

        RestoreDoc();
        Assert.True(_lab.Reads(Cem, Doc));
    }

    [Fact]
    public async Task Both_kinds_of_restore_report_a_newer_link_above_the_entry()
    {
        _lab.Remove(Ann, Doc);
        _tree.Create("s");
        _lab.Remove(Ann, Sub);
        _lab.Run(Ann, $"share add {Top} --link");
        var restore = new RestoreInMemory(_tree);

        Assert.Contains($"widen   {Sub}/", await restore.ExactAsync(Ann, Sub, isDryRun: true));
        Assert.Contains($"warning: {Sub}: came back private", await restore.ForceAsync(Ann, Sub));
    }

    [Fact]
    public async Task A_newer_link_reads_a_restored_file_only_once_it_is_opened()
    {
        _tree.Create("s");
        _lab.Remove(Ann, Doc);
        var token = _lab.TokenOfLink(_lab.Run(Ann, $"share add {Top} --link").Records[0]["url"]!);

        Assert.Contains("1 came back private", await new RestoreInMemory(_tree).ForceAsync(Ann, Top));
        Assert.False(_lab.Reads(token, Doc));
        _lab.Run(Ann, $"share open {Doc}");
        Assert.True(_lab.Reads(token, Doc));
    }

    [Theory]
    [InlineData(Doc, Doc, false)]
    [InlineData(Doc, Sub, false)]
    [InlineData(Sub, Sub, false)]
    [InlineData(Sub, Doc, true)]
    public void Closing_ends_the_shares_of_what_was_deleted_below(string shared, string deleted, bool removesEmptied)
    {
        _lab.Put(Ann, $"{Top}2");
        _lab.Run(Ann, $"share add {Top}2 --with=bob");
        _lab.Run(Ann, $"share add {shared} --with=cem");
        _lab.Remove(Ann, $"{Top}2");
        var key = _lab.Remove(Ann, deleted);
        if (removesEmptied)
            Eos.Must(head => new RemoveDirectory(head, Sub) { IsRecycled = true }, Ann);
        Eos.Now += TimeSpan.FromSeconds(2);

        Assert.Equal("note: ended the shares with cem", _lab.Run(Ann, $"share close {Top}").Lines[^1]);

        _lab.Run(Ann, $"recycle restore {key} --parents");
        Eos.Now += TimeSpan.FromSeconds(2);
        Assert.Equal((true, false), (_lab.Reads(Ann, Doc), _lab.Reads(Cem, Doc)));
        Assert.Equal("bob", Assert.Single(_lab.Run(Ann, "share ls").Records)["with"]);
    }

    [Theory]
    [InlineData(Doc, Doc, true)]
    [InlineData(Sub, Sub, true)]
    [InlineData(Sub, Doc, true)]
    [InlineData(Sub, Top, false)]
    public void A_forced_restore_says_that_shares_stay_with_the_renamed_entry(string path, string shared, bool warns)
    {
        var key = _lab.Remove(Ann, path);
        if (path == Sub)
            _lab.Mkdir(Ann, Sub);
        _lab.Put(Ann, Doc);
        _lab.Run(Ann, $"share add {shared} --with=cem");

        var lines = _lab.Run(Ann, $"recycle restore {key} --force").Lines;

        Assert.Equal(warns, lines[1].StartsWith($"warning: shares and links stay with {path}.0"));
        Assert.Equal(!warns, _lab.Reads(Cem, Doc));
    }

    private void RestoreDoc()
    {
        _lab.Run(Ann, $"snapshot mkdir {Top}/.snap/s/sub {Sub}");
        var options = NoOptions.Add(CopyOptions.Restores, $"{Top}/.snap/s/sub/f");
        var opened = Eos.Do(head => new OpenWrite(head, Doc, 3, true, null) { Options = options }, Ann);
        Eos.Commit(Assert.IsType<Redirect>(opened), 3);
    }
}
