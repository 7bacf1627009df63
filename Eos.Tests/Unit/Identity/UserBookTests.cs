using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Identity;

/// <summary>Tests the lookup of users and groups in a node's passwd and group files.</summary>
public sealed class UserBookTests
{
    private static readonly UserBook Book = UserBook.Parse(
        "root:x:0:0:root:/root:/bin/bash\n# a "
            + "remark\nann:x:1001:100:Ann:/home/ann:/bin/sh\ntwin:x:1001:101::/:\nbroken:x:y:1::\nshort:x\n",
        "root:x:0:\nusers:x:100:\nadm:x:4:ann,root\nstaff:x:50:ann, bob\r\nempty\n"
    );

    [Fact]
    public void Names_and_ids_are_resolved_in_both_directions()
    {
        Assert.Equal((1001u, 1001u, null), (Book.Uid("ann"), Book.Uid("1001"), Book.Uid("nobody else")));
        Assert.Equal((50u, 7u, null), (Book.Gid("staff"), Book.Gid("7"), Book.Gid("")));
        Assert.Equal(("ann", "77"), (Book.User(1001), Book.User(77)));
        Assert.Equal(("adm", "78"), (Book.Group(4), Book.Group(78)));
    }

    [Fact]
    public void User_data_from_the_system_takes_precedence_over_the_files()
    {
        var book = Book.With(
                new SystemUser("ann", 1001, [new SystemGroup(200, "physics"), new SystemGroup(50, "staff")])
            )
            .With(new SystemUser("eve", 5000, [new SystemGroup(300, "")]));
        Assert.Equal(
            ((1001u, 200u), (5000u, 300u), (1001u, 101u)),
            (book.Find("ann")!.Value, book.Find("eve")!.Value, book.Find("twin")!.Value)
        );
        Assert.Equal((uint[])[50], book.Memberships("ann").ToArray());
        Assert.Equal(
            ("physics", "300", "eve", 200u),
            (book.Group(200), book.Group(300), book.User(5000), book.Gid("physics")!.Value)
        );
    }

    [LinuxFact]
    public async Task The_system_lookup_finds_root_with_its_groups_and_returns_null_for_an_unused_uid()
    {
        var root = await SystemUsers.FindAsync(0, TimeSpan.FromSeconds(60));
        Assert.Equal(("root", 0u, 0u), (root!.Name, root.Uid, root.Groups[0].Gid));
        Assert.Null(await SystemUsers.FindAsync(4_000_000_123, TimeSpan.FromSeconds(60)));
    }

    [Fact]
    public void A_user_belongs_to_its_primary_group_and_to_the_groups_that_list_it()
    {
        Assert.Equal((1001u, 100u), Book.Find("ann"));
        Assert.Null(Book.Find("1001"));
        Assert.Equal((uint[])[4, 50], Book.Memberships("ann").ToArray());
        Assert.Equal((uint[])[50], Book.Memberships("bob").ToArray());
        Assert.Empty(Book.Memberships("twin"));
    }
}
