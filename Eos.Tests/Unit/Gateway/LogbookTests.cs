using Eos.Gateway;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

public class LogbookTests
{
    private static readonly Head Head = new(new OpId(default, 1), 1, Claim.Nobody);

    [Fact]
    public void A_request_is_logged_as_one_bounded_line_for_any_path()
    {
        Assert.Equal(
            "command=Mkdir path=\"/eos/a 'b' c\"",
            LogbookRules.Describe(new MakeDirectory(Head, "/eos/a \"b\"\nc", false, null))
        );
        Assert.Equal(
            "command=Rename path=\"/a\" target=\"/b\"",
            LogbookRules.Describe(new Rename(Head, "/a", "/b", true))
        );
        Assert.Equal("command=Chmod path=\"/a\"", LogbookRules.Describe(new ChangeMode(Head, "/a", 7)));
        Assert.Equal(
            "command=ConfigSave args=\"config save x\"",
            LogbookRules.Describe(new Administer(Head, "config", "save", ["x"], NoOptions))
        );
        Assert.InRange(LogbookRules.Describe(new RemoveFile(Head, new string('x', 4000))).Length, 1000, 1100);
    }
}
