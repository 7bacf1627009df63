using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests the copy that the console puts into the recycle bin before it replaces a file.</summary>
public sealed class ReplacedFileTests
{
    private const string Team = LabInMemory.Lab,
        Paper = $"{Team}/paper.txt";

    private readonly LabInMemory _lab = new();

    public ReplacedFileTests() => _lab.Eos.Put(Paper, Ann, size: 600);

    [Theory]
    [InlineData(Bob, "660", true)]
    [InlineData(Ann, "600", false)]
    public void The_copy_returns_next_to_the_file_with_its_owner_and_readers(uint uid, string mode, bool isOpen)
    {
        _lab.Chmod(Paper, mode);

        _lab.Run(uid, $"recycle keep {Paper}");

        var kept = Assert.Single(_lab.Run(Ann, "recycle ls").Records);
        Assert.Equal(Paper, kept["restore-path"]);
        Assert.Equal(["paper.txt"], _lab.Eos.Ls(Team));
        _lab.Run(Ann, $"recycle restore {kept["restore-key"]} --keep-both");
        const string path = $"{Team}/paper (restored).txt";
        Assert.Equal(_lab.OwnerOf(Paper), _lab.OwnerOf(path));
        Assert.Equal((true, isOpen), (_lab.Reads(Ann, path), _lab.Reads(Bob, path)));
    }

    [Fact]
    public void Only_a_user_who_may_replace_the_file_can_copy_it()
    {
        Assert.IsType<Refused>(_lab.Try(Cem, $"recycle keep {Paper}"));
        Assert.Equal(Errno.NoEntry, _lab.Fails(Ann, $"recycle keep {Team}/missing"));
        Assert.Empty(_lab.Listed(Ann));
    }

    [Fact]
    public void The_recipient_of_one_file_keeps_a_copy_for_its_owner()
    {
        const string letter = $"{Homes}/ann/letter";
        _lab.Eos.Put(letter, Ann, size: 600);
        _lab.Run(Ann, $"share add {letter} --with=cem --write");

        _lab.Run(Cem, $"recycle keep {letter}");

        Assert.Equal([letter], _lab.Listed(Ann));
    }

    [Fact]
    public void A_restore_is_refused_where_nothing_would_keep_the_file()
    {
        _lab.Mkdir(Ann, "/eos/dev/plain");
        _lab.Put(Ann, "/eos/dev/plain/f");

        _lab.Run(Ann, "recycle keep /eos/dev/plain/f");
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Ann, "recycle keep /eos/dev/plain/f --restore"));
    }

    [Fact]
    public void A_directory_that_keeps_versions_gets_no_copy()
    {
        _lab.Eos.Must(head => new ChangeAttributes(head, Team, NoOptions.Add("sys.versioning", "2"), "", false));
        _lab.Eos.ClearPathCache();

        _lab.Run(Ann, $"recycle keep {Paper}");

        Assert.Empty(_lab.Listed(Ann));
    }
}
