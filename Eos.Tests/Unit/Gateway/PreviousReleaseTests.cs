using Eos.Fst;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests the flags without which a node of 0.7.0 falls back to the behavior of format 7.</summary>
public sealed class PreviousReleaseTests
{
    private const string Path = "/eos/dev/f";

    private readonly NamespaceInMemory _eos = new();

    [Fact]
    public void An_upload_tells_its_replicas_not_to_forward_it()
    {
        var upload = Assert.IsType<Redirect>(_eos.Do(head => new OpenWrite(head, Path, null, true, null)));

        Assert.True(SignedCapability.Peek(upload.Capability)!.FansOut);
    }

    [Fact]
    public void An_update_tells_its_head_to_count_appends_and_its_directory_to_record_it()
    {
        _eos.Put(Path);
        _eos.SentMessages.Clear();

        var update = Assert.IsType<Redirect>(_eos.Do(head => new OpenUpdate(head, Path)));

        Assert.True(SignedCapability.Peek(update.Capability)!.CountsAppends);
        Assert.True(Assert.Single(_eos.SentMessages.OfType<DirectoryProtocol.OpenFile>()).Plan.IsRecorded);
    }

    [Fact]
    public void A_report_says_that_the_node_has_read_the_cursor()
    {
        var report = _eos.Do(head => new Administer(head, "quota", "ls", [], NoOptions) { AcceptsCursor = true });

        Assert.True(Assert.IsType<Report>(report).UsesCursor);
    }
}
