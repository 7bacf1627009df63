using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests full names, and what a removed user leaves in a team's directory.</summary>
public sealed class UserNameTests
{
    private const string Folder = $"{LabInMemory.Lab}/of-bob";

    private readonly LabInMemory _lab = new();

    [Fact]
    public void A_full_name_is_shown_searched_and_removed()
    {
        _lab.Run(Root, "user add dan --full-name=Daniel");
        _lab.Run(Root, "user set ann --full-name=Annabel");

        Assert.Equal("Daniel", _lab.Run(Ann, "user show dan").Records[0]["full-name"]);
        Assert.Equal("ann", Assert.Single(_lab.Run(Bob, "user ls --full-names --text=BEL").Records)["name"]);
        Assert.All(_lab.Run(Bob, "user ls").Records, user => Assert.Null(user["full-name"]));
        Assert.Equal(Errno.Invalid, _lab.Fails(Root, "user set ann --full-name=two\nlines"));
        _lab.Fails(Bob, "user set ann --full-name=Other");

        _lab.Run(Root, "user set ann");
        Assert.Null(_lab.Run(Ann, "user show").Records[0]["full-name"]);
    }

    [Fact]
    public void A_member_takes_over_a_folder_by_closing_it_once_its_owner_is_removed()
    {
        _lab.Mkdir(Bob, Folder);
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Ann, $"share close {Folder}"));

        _lab.Run(Root, "user rm bob");
        Assert.Equal("bob(removed)", _lab.Run(Ann, $"user names --uid={Bob}").Records[0]["name"]);
        _lab.Fails(Cem, $"share close {Folder}");
        _lab.Run(Ann, $"share close {Folder}");

        Assert.Equal(Ann, _lab.OwnerOf(Folder).Uid);
    }

    [Fact]
    public void The_private_folder_of_a_removed_user_cannot_be_taken_over()
    {
        _lab.Mkdir(Bob, Folder, "700");
        _lab.Run(Root, "user rm bob");

        _lab.Fails(Ann, $"share close {Folder}");

        Assert.Equal(Bob, _lab.OwnerOf(Folder).Uid);
    }
}
