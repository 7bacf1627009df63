using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests that a move out of a team or share carries off nothing that the mover cannot read.</summary>
public sealed class MoveOutTests
{
    private const string Folder = $"{LabInMemory.Lab}/paper",
        Deep = $"{Folder}/a/b",
        Review = $"{Deep}/review",
        BobsHome = $"{Homes}/bob",
        Shared = $"{BobsHome}/shared";

    private readonly LabInMemory _lab = new();

    public MoveOutTests()
    {
        foreach (var path in new[] { Folder, $"{Folder}/a", Deep })
            _lab.Mkdir(Ann, path);
        _lab.Put(Ann, $"{Folder}/open");
        _lab.Put(Ann, Review);
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData(Review, Folder)]
    [InlineData(Review, Review)]
    [InlineData(Deep, Folder)]
    public void A_private_entry_of_a_colleague_stays_in_the_team(string closed, string moved)
    {
        _lab.Run(Ann, $"share close {closed}");

        var refused = Assert.IsType<Refused>(Move(Bob, moved, $"{BobsHome}/taken"));

        Assert.Equal(Errno.NotPermitted, refused.Why);
        Assert.StartsWith($"{closed}: you cannot read it", refused.Text);
        Assert.True(_lab.Reads(Ann, Review));
    }

    [Fact]
    public void A_member_moves_out_what_he_can_read_and_his_own_private_entries()
    {
        _lab.Put(Bob, $"{Deep}/own", "200");
        _lab.Mkdir(Bob, $"{Deep}/closed", "700");

        Assert.IsType<Done>(Move(Bob, Folder, $"{BobsHome}/taken"));
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("700", false)]
    public void Within_the_team_a_private_entry_moves_only_to_where_its_owner_can_follow(string? mode, bool moves)
    {
        _lab.Run(Ann, $"share close {Review}");
        _lab.Mkdir(Bob, $"{LabInMemory.Lab}/target", mode);

        Assert.Equal(moves, Move(Bob, Folder, $"{LabInMemory.Lab}/target/paper") is Done);
    }

    [Fact]
    public void Root_moves_anything()
    {
        _lab.Run(Ann, $"share close {Review}");

        Assert.IsType<Done>(Move(Root, Folder, $"{BobsHome}/taken"));
    }

    [Theory]
    [InlineData(Folder, $"{BobsHome}/other")]
    [InlineData($"{BobsHome}/other", Folder)]
    public void An_exchange_is_checked_in_both_directions(string one, string other)
    {
        _lab.Run(Ann, $"share close {Review}");
        _lab.Mkdir(Bob, $"{BobsHome}/other");

        var error = Eos.Refusal(head => new Rename(head, one, other, true) { IsExact = true, IsExchange = true }, Bob);

        Assert.Equal(Errno.NotPermitted, error);
    }

    [Theory]
    [InlineData("600", false)]
    [InlineData("660", true)]
    public void The_file_of_a_hard_link_decides(string mode, bool moves)
    {
        _lab.Put(Ann, $"{LabInMemory.Lab}/first", mode);
        Eos.Must(head => new MountProtocol.MakeHardLink(head, $"{LabInMemory.Lab}/first", $"{Deep}/second"), Ann);

        Assert.Equal(moves, Move(Bob, Folder, $"{BobsHome}/taken") is Done);
    }

    [Theory]
    [InlineData($"{BobsHome}/taken", false)]
    [InlineData($"{Shared}/other/taken", true)]
    public void The_owner_of_a_share_cannot_take_out_a_private_file_that_a_recipient_has_moved_in(string to, bool moves)
    {
        ShareWithCem();
        _lab.Put(Cem, $"{Homes}/cem/notes", "600");
        Assert.IsType<Done>(Move(Cem, $"{Homes}/cem/notes", $"{Shared}/sub/notes"));

        Assert.Equal(moves, Move(Bob, $"{Shared}/sub", to) is Done);
    }

    [Fact]
    public void The_owner_of_a_share_can_take_out_what_a_recipient_has_created()
    {
        ShareWithCem();
        _lab.Put(Cem, $"{Shared}/sub/notes");

        Assert.IsType<Done>(Move(Bob, $"{Shared}/sub", $"{BobsHome}/taken"));
    }

    [Theory]
    [InlineData(Folder, false, false)]
    [InlineData(Folder, true, false)]
    [InlineData(Review, false, false)]
    [InlineData(Folder, false, true)]
    [InlineData(Review, false, true)]
    public void An_entry_that_becomes_private_after_the_check_stays_in_the_team(
        string moved,
        bool isNew,
        bool isExchange
    )
    {
        var (closed, target) = (isNew ? $"{Deep}/new" : Review, $"{BobsHome}/taken");
        if (isExchange)
            _lab.Mkdir(Bob, target);
        var request = new Rename(Eos.HeadOfAnother(Bob), moved, target, isExchange)
        {
            IsExact = isExchange,
            IsExchange = isExchange,
        };
        BeforeTheMove(() => _lab.Put(Ann, closed, "600"));

        var (answer, retried) = (Eos.Do(request), Eos.Do(request));

        Assert.StartsWith($"{closed}: you cannot read it", Assert.IsType<Refused>(answer).Text);
        Assert.IsType<Refused>(retried);
        Assert.True(_lab.Reads(Ann, closed));
    }

    [Fact]
    public void A_folder_whose_name_was_taken_meanwhile_returns_under_another_name()
    {
        var id = new BucketsInMemory(Eos).RecordOf(Deep).Id;
        BeforeTheMove(() =>
        {
            _lab.Chmod(Review, "600");
            Before(message => message is DirectoryProtocol.Peek, () => _lab.Put(Ann, Deep));
        });

        Assert.IsType<Refused>(Move(Bob, Deep, $"{BobsHome}/taken"));

        Assert.True(_lab.Reads(Ann, $"{Deep}.{id.Value}/review"));
    }

    [Theory]
    [InlineData(Folder, "600", false)]
    [InlineData(Review, "600", false)]
    [InlineData(Folder, "660", true)]
    [InlineData(Review, "660", true)]
    public void The_versions_of_a_file_must_be_readable_too(string moved, string mode, bool moves)
    {
        _lab.Chmod(Review, mode);
        Eos.Put(Review, Ann, versions: 5);
        _lab.Chmod(Review, "660");

        Assert.Equal(moves, Move(Bob, moved, $"{BobsHome}/taken") is Done);
    }

    [Theory]
    [InlineData(Ann, false)]
    [InlineData(Bob, true)]
    public void A_staged_upload_leaves_only_with_its_uploader(uint uploader, bool moves)
    {
        _lab.Put(uploader, $"{Deep}/{HiddenNames.Atomic}draft");

        Assert.Equal(moves, Move(Bob, Folder, $"{BobsHome}/taken") is Done);
    }

    [Theory]
    [InlineData("600", false)]
    [InlineData("664", true)]
    public void A_running_upload_counts_as_the_file_that_it_will_store(string mode, bool moves)
    {
        var open = new OpenWrite(Eos.Head(Ann), $"{Deep}/new", 3, true, null)
        {
            Options = NoOptions.Add(CopyOptions.SourceMode, mode),
        };
        Assert.IsType<Redirect>(Eos.Do(open));

        Assert.Equal(moves, Move(Bob, Folder, $"{BobsHome}/taken") is Done);
    }

    [Fact]
    public void The_last_name_of_a_linked_file_that_becomes_private_after_the_check_stays()
    {
        Eos.Must(head => new MountProtocol.MakeHardLink(head, Review, $"{Deep}/second"), Ann);
        BeforeTheMove(() =>
        {
            _lab.Chmod(Review, "600");
            Eos.Must(head => new RemoveFile(head, $"{Deep}/second"), Ann);
        });

        Assert.IsType<Refused>(Eos.Do(new Rename(Eos.HeadOfAnother(Bob), Review, $"{BobsHome}/taken", false)));

        Assert.True(_lab.Reads(Ann, Review));
    }

    [Fact]
    public void A_private_version_that_is_made_after_the_check_stays_in_the_team()
    {
        BeforeTheMove(() =>
        {
            _lab.Chmod(Review, "600");
            Eos.Put(Review, Ann, versions: 5);
            _lab.Chmod(Review, "660");
        });

        Assert.IsType<Done>(Eos.Do(new Rename(Eos.HeadOfAnother(Bob), Review, $"{BobsHome}/taken", false)));

        Assert.Single(Eos.Ls($"{Deep}/{HiddenNames.VersionsOf("review")}"));
    }

    private void BeforeTheMove(Action act) => Before(message => message is DirectoryProtocol.PrepareMove, act);

    private void Before(Predicate<IForDirectory> matches, Action act) =>
        Eos.BeforeMessage = message =>
        {
            if (!matches(message))
                return;
            Eos.BeforeMessage = _ => { };
            act();
        };

    private void ShareWithCem()
    {
        foreach (var path in new[] { Shared, $"{Shared}/sub", $"{Shared}/other" })
            _lab.Mkdir(Bob, path);
        _lab.Run(Bob, $"share add {Shared} --with=cem --write");
    }

    private IFinal Move(uint uid, string from, string to) => Eos.Do(head => new Rename(head, from, to, false), uid);
}
