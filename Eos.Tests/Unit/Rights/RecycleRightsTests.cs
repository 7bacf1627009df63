using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests that the recycle bin, which moves entries as root, checks the caller's permissions.</summary>
public sealed class RecycleRightsTests
{
    private const string Home = "/eos/dev/home";
    private const uint Owner = 3001;
    private const uint Stranger = 3002;

    private readonly NamespaceInMemory _eos = new();

    public RecycleRightsTests()
    {
        _eos.Must(h => new MakeDirectory(h, Home, false, null), Owner);
        _eos.Must(h => new ChangeMode(h, Home, 0b111_101_101), Owner);
        var attributes = ImmutableSortedDictionary<string, string>
            .Empty.Add(RecycleBin.Key, "/eos/dev/proc/recycle/")
            .Add("sys.versioning", "3");
        _eos.Must(h => new ChangeAttributes(h, Home, attributes, "", false));
        _eos.Put($"{Home}/f", Owner, 1);
    }

    [Fact]
    public void A_denied_removal_keeps_the_file_and_its_versions()
    {
        _eos.Put($"{Home}/f", Owner, 2);

        Assert.IsType<Refused>(_eos.Do(h => new RemoveFile(h, $"{Home}/f"), Stranger));

        Assert.Contains("f", _eos.Ls(Home));
        Assert.Single(_eos.Ls($"{Home}/.sys.v#.f"));
        Assert.Empty(Recycle(Owner, "ls").Records);
    }

    [Fact]
    public void RemoveFile_does_not_move_a_directory_to_the_recycle_bin()
    {
        _eos.Must(h => new MakeDirectory(h, $"{Home}/d", false, null), Owner);

        Assert.Equal(Errno.IsADirectory, _eos.Refusal(h => new RemoveFile(h, $"{Home}/d"), Owner));
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new RemoveFile(h, $"{Home}/none"), Owner));
        Assert.Equal(["d", "f"], _eos.Ls(Home));
    }

    [Fact]
    public void Restore_fails_if_the_user_can_no_longer_write_to_the_directory()
    {
        _eos.Must(h => new RemoveFile(h, $"{Home}/f"), Owner);
        _eos.Must(h => new ChangeOwner(h, Home, $"{Stranger}", $"{Stranger}", OfLink: false));
        var key = Recycle(Owner, "ls").Records.Single().Pairs.Single(pair => pair.Key == "restore-key").Value;

        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => Request(h, "restore", key), Owner));

        Assert.Empty(_eos.Ls(Home));
        Assert.Single(Recycle(Owner, "ls").Records);
    }

    [Fact]
    public void Purge_does_not_affect_the_recycle_bin_of_another_user()
    {
        _eos.Must(h => new RemoveFile(h, $"{Home}/f"), Owner);

        Recycle(Stranger, "purge");

        Assert.Single(Recycle(Owner, "ls").Records);
    }

    private Report Recycle(uint uid, string verb) => Assert.IsType<Report>(_eos.Do(h => Request(h, verb), uid));

    private static Administer Request(Head head, string verb, params string[] arguments) =>
        new(head, "recycle", verb, [.. arguments], NoOptions);
}
