using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests that a key for a bucket is created only if it can work.</summary>
public sealed class BucketKeyTests
{
    private const string Add = "s3 key add --id=key --secret=0123456789abcdef",
        OfAnn = "/eos/dev/s3/of-ann";

    private readonly LabInMemory _lab = new();

    public BucketKeyTests()
    {
        _lab.Run(Ann, "s3 bucket add of-lab --team=lab");
        _lab.Mkdir(Ann, OfAnn, "700");
        _lab.Run(Root, "s3 public on");
    }

    [Theory]
    [InlineData(Ann, "--bucket=of-ann --team=lab", "belongs to ann, and gives the team lab no access")]
    [InlineData(Bob, "--bucket=of-ann", "belongs to ann, and gives bob no access")]
    [InlineData(Root, "--bucket=of-lab --user=cem", "belongs to the team lab, and gives cem no access")]
    [InlineData(Ann, "--bucket=s3://of-lab", "give the name alone")]
    [InlineData(Ann, "--bucket=of-lab/raw", "give the name alone")]
    [InlineData(Ann, "--bucket=Of_Lab", "lowercase")]
    [InlineData(Ann, "--bucket=of-lab --prefix=/raw/", "such as raw/")]
    [InlineData(Ann, "--bucket=of-lab --prefix=raw/*", "not a wildcard")]
    [InlineData(Ann, "--bucket=missing --team=lab", "create the bucket first")]
    [InlineData(Ann, "--bucket=missing --read-only", "create the bucket first")]
    public void A_key_that_cannot_work_is_refused_with_the_reason(uint uid, string options, string reason)
    {
        var refused = Assert.IsType<Refused>(_lab.Try(uid, $"{Add} {options}"));

        Assert.Equal(Errno.Invalid, refused.Why);
        Assert.Contains(reason, refused.Text);
        Assert.Empty(_lab.Run(Root, "s3 key ls").Records);
    }

    [Theory]
    [InlineData(Ann, "--bucket=of-ann --prefix=raw/")]
    [InlineData(Ann, "--bucket=of-lab --team=lab --write-only")]
    [InlineData(Bob, "--bucket=of-lab")]
    [InlineData(Root, "--bucket=of-ann")]
    [InlineData(Cem, "--bucket=missing")]
    public void A_key_whose_owner_can_use_or_create_the_bucket_is_added(uint uid, string options) =>
        Assert.Equal("AWS_ACCESS_KEY_ID=key", _lab.Run(uid, $"{Add} {options}").Lines[0]);

    [Theory]
    [InlineData("\"*\"", "--user=cem", true)]
    [InlineData("""{"AWS":"cem"}""", "--user=cem", true)]
    [InlineData("""{"AWS":"cem"}""", "--user=bob", false)]
    [InlineData("""{"AWS":"arn:aws:iam:::group/lab"}""", "--team=lab", true)]
    public void A_bucket_s_policy_counts_for_those_whom_it_names(string principal, string owner, bool isAdded)
    {
        _lab.SetPolicy(
            OfAnn,
            $""" "Effect":"Allow","Principal":{principal},"Action":"s3:GetObject","Resource":"arn:aws:s3:::of-ann/*" """
        );

        Assert.Equal(isAdded, _lab.Try(Root, $"{Add} --bucket=of-ann {owner}") is Report);
    }
}
