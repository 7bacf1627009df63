using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests that a move, a copy and a restore from the recycle bin name those who gain access.</summary>
public sealed class NewReaderTests
{
    private const string Home = $"{Homes}/ann",
        Top = $"{Home}/top",
        Doc = $"{Home}/f";

    private readonly LabInMemory _lab = new();

    public NewReaderTests()
    {
        _lab.Run(Root, "space config default space.token.generation=1");
        _lab.Mkdir(Ann, Top);
        _lab.Put(Ann, Doc);
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData("--with=cem", Top, "cem")]
    [InlineData("--with=lab", Top, "team lab")]
    [InlineData("--link", Top, "anyone with a link")]
    [InlineData("--link", Lab, "team lab")]
    public void A_move_names_its_new_readers_or_is_rejected(string share, string folder, string readers)
    {
        _lab.Run(Ann, $"share add {Top} {share}");

        var refused = Assert.IsType<Refused>(Move(Doc, $"{folder}/f", NewReaderPolicy.Refuse));
        Assert.Equal($"{folder}/f: could then also be read by {readers}", refused.Text);
        Assert.Empty(Eos.Ls(folder));

        var done = Assert.IsType<Done>(Move(Doc, $"{folder}/f", NewReaderPolicy.Warn));
        Assert.Equal($"{folder}/f can now also be read by {readers}", done.Warning);
    }

    [Theory]
    [InlineData("--with=cem", "cem", false)]
    [InlineData("--with=cem", "cem", true)]
    [InlineData("--link", "anyone with a link", false)]
    public void A_rename_that_takes_over_the_shares_of_a_file_names_their_readers(
        string share,
        string readers,
        bool isMovedAside
    )
    {
        const string draft = $"{Home}/draft";
        _lab.Run(Ann, $"share add {Doc} {share}");
        _lab.Put(Ann, draft);
        if (isMovedAside)
            Eos.Must(head => new Rename(ByWebDav(head), Doc, $"{Doc}~", false), Ann);

        var refused = Assert.IsType<Refused>(Replace(NewReaderPolicy.Refuse));
        Assert.Equal($"{Doc}: could then also be read by {readers}", refused.Text);
        Assert.EndsWith($"read by {readers}", Assert.IsType<Done>(Replace(NewReaderPolicy.Warn)).Warning);
        Assert.Equal(readers == "cem", _lab.Reads(Cem, Doc));

        _lab.Put(Ann, draft, "600");
        Assert.IsType<Done>(Replace(NewReaderPolicy.Refuse));
        Assert.False(_lab.Reads(Cem, Doc));

        IFinal Replace(NewReaderPolicy policy) =>
            Eos.Do(head => new Rename(head, draft, Doc, true) { NewReaders = policy }, Ann);

        static Head ByWebDav(Head head) => head with { Claim = head.Claim with { HasNoModes = true } };
    }

    [Fact]
    public void A_move_that_leaves_a_symbolic_link_names_its_new_readers()
    {
        _lab.Run(Ann, $"share add {Top} --with=cem");

        var done = Assert.IsType<Done>(Eos.Do(head => new RenameWithLink(head, Doc, Top), Ann));
        Assert.EndsWith("read by cem", done.Warning);
    }

    [Fact]
    public void A_directory_gets_the_readers_above_it()
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        _lab.Run(Ann, $"share add {Home}/d --with=bob");
        _lab.Run(Ann, $"share add {Top} --with=cem");

        var done = Assert.IsType<Done>(Move($"{Home}/d", $"{Top}/d", NewReaderPolicy.Warn));
        Assert.EndsWith("read by cem", done.Warning);
    }

    [Theory]
    [InlineData($"share close {Doc}")]
    [InlineData($"share add {Doc} --with=cem")]
    public void A_move_without_new_readers_is_silent(string command)
    {
        _lab.Run(Ann, $"share add {Top} --with=cem");
        _lab.Run(Ann, command);

        Assert.Equal("", Assert.IsType<Done>(Move(Doc, $"{Top}/f", NewReaderPolicy.Refuse)).Warning);
    }

    [Fact]
    public void A_recipient_does_not_learn_the_other_recipients()
    {
        _lab.Run(Ann, $"share add {Top} --with=cem --write");
        _lab.Mkdir(Ann, $"{Top}/d");
        _lab.Run(Ann, $"share add {Top}/d --with=bob");
        _lab.Put(Ann, $"{Top}/g");

        var done = Assert.IsType<Done>(Move($"{Top}/g", $"{Top}/d/g", NewReaderPolicy.Warn, Cem));
        Assert.EndsWith("read by the readers of its directory", done.Warning);
    }

    [Fact]
    public void A_restore_names_only_the_shares_that_are_newer_than_the_deletion()
    {
        _lab.Put(Ann, $"{Top}/f");
        _lab.Run(Ann, $"share add {Top} --with=bob");
        var key = _lab.Remove(Ann, $"{Top}/f");
        Assert.Equal("", _lab.Run(Ann, $"recycle restore {key} --new-readers=refuse").Warning);

        key = _lab.Remove(Ann, $"{Top}/f");
        _lab.Run(Ann, $"share add {Top} --with=cem");
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Ann, $"recycle restore {key} --new-readers=refuse"));
        Assert.Empty(Eos.Ls(Top));
        Assert.Equal($"{Top}/f can now also be read by cem", _lab.Run(Ann, $"recycle restore {key}").Warning);
    }

    [Theory]
    [InlineData("700", "755", true)]
    [InlineData("755", "755", false)]
    [InlineData("755", "700", false)]
    public void A_restore_names_the_readers_of_a_parent_that_was_opened_since(string then, string today, bool warns)
    {
        Eos.Instance.AllowAnonymous();
        _lab.Chmod(Top, "755");
        _lab.Chmod(Home, then);
        _lab.Put(Ann, $"{Top}/f", "644");
        var key = _lab.Remove(Ann, $"{Top}/f");
        _lab.Chmod(Home, today);

        var warning = _lab.Run(Ann, $"recycle restore {key}").Warning;

        Assert.Equal(warns ? $"{Top}/f can now also be read by anyone, even without a login" : "", warning);
    }

    [Theory]
    [InlineData("*", "*", "anyone, even without a login")]
    [InlineData("*", "other/*", "team lab")]
    [InlineData("arn:aws:iam:::user/cem", "f", "cem")]
    public void A_move_into_a_bucket_names_those_whom_its_policy_admits(string principal, string keys, string readers)
    {
        _lab.Run(Root, "s3 public on");
        _lab.Run(Ann, "s3 bucket add site --team=lab");
        Assert.IsType<Done>(new BucketsInMemory(Eos).Allow(Ann, $"{Lab}/site", principal, keys));
        Eos.ClearPathCache();

        Assert.Contains(readers, Assert.IsType<Refused>(Move(Doc, $"{Lab}/site/f", NewReaderPolicy.Refuse)).Text);
        Assert.Contains(readers, _lab.Run(Ann, $"permissions compare {Doc} {Lab}/site/f").Lines[0]);
    }

    [Fact]
    public void A_directory_that_enters_a_public_bucket_is_named_and_marked_as_public()
    {
        _lab.Run(Root, "s3 public on");
        _lab.Run(Ann, "s3 bucket add site --team=lab");
        Assert.IsType<Done>(new BucketsInMemory(Eos).Allow(Ann, $"{Lab}/site", "*"));
        Eos.ClearPathCache();

        var done = Assert.IsType<Done>(Move(Top, $"{Lab}/site/top", NewReaderPolicy.Warn));

        Assert.Contains("without a login", done.Warning);
        Assert.Equal("public", _lab.Run(Ann, $"permissions who {Lab}/site/top --summary").Lines[0]);
    }

    [Fact]
    public async Task A_copy_with_new_readers_can_be_refused_before_it_begins()
    {
        _lab.Run(Ann, $"share add {Top} --link");

        var output = await _lab.CliAsync(Ann, $"cp --new-readers refuse {Doc} {Top}/", Errno.NotPermitted);

        Assert.Contains($"{Top}/f: could then also be read by anyone with a link", output);
        Assert.Empty(Eos.Ls(Top));
    }

    [Fact]
    public void A_comparison_says_nothing_about_entries_that_the_caller_cannot_reach()
    {
        Assert.Equal(Errno.AccessDenied, _lab.Fails(Cem, $"permissions compare {Doc} {Homes}/cem/f"));
        _lab.Put(Cem, $"{Homes}/cem/f");
        Assert.Equal(Errno.AccessDenied, _lab.Fails(Cem, $"permissions compare {Homes}/cem/f {Top}/f"));
    }

    private IFinal Move(string from, string to, NewReaderPolicy policy, uint uid = Ann) =>
        Eos.Do(head => new Rename(head, from, to, false) { NewReaders = policy }, uid);
}
