using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Grid;

public sealed class ReportFileTests
{
    private const string File = "/eos/dev/d/f";

    [Fact]
    public void Only_root_makes_a_file_publish_the_report()
    {
        var eos = new NamespaceInMemory();
        eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        eos.Must(h => new ChangeAttributes(h, "/eos/dev/d", NoOptions.Add("sys.acl", "u:7:rwxX"), "", false));
        eos.Put(File);
        var attributes = NoOptions.Add("sys.proc", "mgm.cmd=accounting&mgm.subcmd=report");

        Assert.Equal(Errno.NotPermitted, eos.Refusal(h => new ChangeAttributes(h, File, attributes, "", false), 7));
        Assert.False(IsReport());
        eos.Must(h => new ChangeAttributes(h, File, attributes, "", false));
        Assert.True(IsReport());

        bool IsReport() => Assert.IsType<Redirect>(eos.Do(h => new OpenRead(h, File), 7)).IsReport;
    }
}
