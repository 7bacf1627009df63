using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Rights;

public sealed class RetentionChangeTests
{
    [Theory]
    [InlineData(true, 2000L, true)]
    [InlineData(true, 2001L, true)]
    [InlineData(true, 1999L, false)]
    [InlineData(false, 3000L, false)]
    [InlineData(true, null, false)]
    public void A_compliance_retention_can_be_extended_but_not_shortened_weakened_or_removed(
        bool isCompliance,
        long? until,
        bool isAllowed
    )
    {
        var eos = new NamespaceInMemory();
        eos.Put("/eos/dev/f");
        var file = Assert.IsType<FileInformation>(eos.Do(h => new Inform(h, "/eos/dev/f"))).File;
        var retained = file with { Attributes = file.Attributes.Add(ObjectAttributes.Retention, "COMPLIANCE,2000") };

        var refusal = RetentionRules.ValidateChange(
            retained,
            until is { } end ? new Retention(isCompliance, end) : null
        );

        Assert.Equal(isAllowed ? null : Errno.NotPermitted, refusal?.Why);
    }
}
