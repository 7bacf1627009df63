using Eos.Client;
using Eos.Kernel;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

public sealed class UploadPlanTests
{
    [Theory]
    [InlineData(1, "Client", "data", "Inline None")]
    [InlineData(0, "Client", "", "Direct Streamed small receipt")]
    [InlineData(0, "Server", "", "Inline None")]
    [InlineData(65_536, "Client", "", "Direct Streamed small receipt")]
    [InlineData(65_537, "Client", "data", "Direct Streamed")]
    [InlineData(1 << 20, "Server", "data", "Inline None")]
    [InlineData(1 << 21, "Server", "data", "Direct Streamed")]
    [InlineData(1 << 21, "Publisher", "", "Direct Streamed held")]
    [InlineData(65_537, "Server", "data limit", "Direct Limit receipt")]
    [InlineData(1 << 21, "Publisher", "limit", "Direct Limit")]
    [InlineData(1 << 21, "Publisher", "events", "Direct Events")]
    [InlineData(65_537, "Publisher", "data distant", "Direct Filesystem held")]
    [InlineData(1, "Server", "data failed", "Direct Failed small receipt")]
    [InlineData(1, "Server", "data doubt", "Direct Directory small receipt")]
    [InlineData(1 << 21, "Client", "handle", "Direct Streamed receipt")]
    public void The_plan_names_the_way_and_the_reason(int size, string sender, string flags, string expected)
    {
        var request = new OpenWrite(null!, "/f", (ulong)size, true, null)
        {
            Source = new() { Sender = Enum.Parse<UploadSender>(sender), Bytes = new byte[Has("data") ? size : 0] },
            Intent = new() { Opening = Has("handle") ? Opening.Handle : Opening.Transfer },
        };
        var (options, _) = RequestOptions.Parse(NoOptions);
        var plan = UploadPlan.For(
            new(request, options, new LayoutId(0x00100112))
            {
                IsLimited = Has("limit"),
                HasEvents = Has("events"),
                HasDistantFilesystem = Has("distant"),
                HasFailedInline = Has("failed"),
                IsDirectoryInDoubt = Has("doubt"),
            }
        );

        var traits =
            (plan.IsSmall ? " small" : "") + (plan.IsHeld ? " held" : "") + (plan.HasReceipt ? " receipt" : "");
        Assert.Equal(expected, $"{plan.Way} {plan.Reason}{traits}");

        bool Has(string flag) => flags.Contains(flag, StringComparison.Ordinal);
    }
}
