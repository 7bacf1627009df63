using System.Xml.Linq;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Services;
using Eos.Tests.Support;
using static Eos.Api.PublicAccessBlock;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Properties;

public sealed class PublicAccessProperties
{
    [Fact]
    public void A_block_removes_exactly_the_public_grants_and_keeps_every_Deny() => Seeds.ForAll(1000, chance =>
        {
            var block = RandomBlock(chance);
            var grantee = chance.GetItems<string>(["AllUsers", "AuthenticatedUsers", "7", "8"], 1)[0];
            var principal = chance.GetItems<string>(["*", "7", "8"], 1)[0];
            var denied = chance.Next(4) == 0 ? "*" : "8";
            uint? uid = chance.Next(2) == 0 ? null : 7;
            var attributes = NoOptions
                .Add(PublicAccess.Key, $"{block}")
                .Add(GrantRules.BucketKey, $"{grantee}:READ")
                .Add(BucketPolicy.Key, PolicyOf(Statement("Allow", principal), Statement("Deny", denied)));
            var bucket = new DirectoryRecord(new(1), default, new(5, 5), 0, default, attributes);
            var query = new GrantQuery(new("/b", bucket.Id, ""), S3Right.READ, null)
            {
                Policy = new(["ListBucket"], null, NoOptions),
            };

            var (verdict, grant) = Authorization.FindGrant(new(uid, "bob", []), query, bucket, null);

            var isInGroup = grantee == "AllUsers" || (grantee == "AuthenticatedUsers" && uid is not null);
            var isByAcl = grantee == $"{uid}" || (isInGroup && !block.HasFlag(IgnorePublicAcls));
            var isByPolicy = principal == $"{uid}" || (principal == "*" && !block.HasFlag(RestrictPublicBuckets));
            Assert.Equal(denied != "*", verdict.IsAllowed);
            Assert.Equal(denied != "*" && (isByAcl || isByPolicy), grant is not null);
            Assert.Equal(block.HasFlag(BlockPublicAcls) && grantee[0] == 'A', IsRejected(GrantRules.BucketKey));
            Assert.Equal(block.HasFlag(BlockPublicPolicy) && principal == "*", IsRejected(BucketPolicy.Key));

            bool IsRejected(string key) => Authorization.CheckPublicAccess(bucket, key, attributes[key]) is not null;
        });

    [Fact]
    public void A_block_survives_its_document_and_its_attribute() => Seeds.ForAll(100, chance =>
        {
            var block = RandomBlock(chance);
            var document = S3Schema.Check(new XElement(PublicAccess.Root, PublicAccess.ToXml(block)));
            Assert.Equal(block, PublicAccess.Parse($"{PublicAccess.FromXml(document)}"));
        });

    [Fact]
    public void A_flag_that_is_not_a_boolean_is_rejected() =>
        Assert.Throws<EosException>(() =>
            PublicAccess.FromXml(new(PublicAccess.Root, new XElement("BlockPublicAcls", "yes")))
        );

    [Fact]
    public void A_mirror_keeps_the_old_block_while_it_has_old_files() => Seeds.ForAll(100, chance =>
        {
            var old = RandomBlock(chance);
            var next = RandomBlock(chance);
            var between = MirrorNarrowing.Between(BucketWith(old), BucketWith(next)) ?? BucketWith(old);
            Assert.Equal(
                old | next,
                PublicAccess.Parse(between.Properties.Attributes.GetValueOrDefault(PublicAccess.Key))
            );

            static TreeEntry BucketWith(PublicAccessBlock block)
            {
                var attributes = block == None ? NoOptions : NoOptions.Add(PublicAccess.Key, $"{block}");
                return new("", IsDirectory: true, 1, new(new Owner(5, 5), 0x1c0, default, attributes));
            }
        });

    [Fact]
    public void A_key_that_is_limited_to_a_bucket_cannot_change_its_block()
    {
        var limit = Assert.Single((KeyScope.Unlimited with { Bucket = "b" }).ToPolicies("the key"));

        Assert.Null(DenialOf("GetBucketPublicAccessBlock"));
        Assert.NotNull(DenialOf("PutBucketPublicAccessBlock"));

        string? DenialOf(string action) =>
            Authorization.FindCredentialDenial(limit, new(5, "ann", []), "b", new([action], null, NoOptions));
    }

    [Theory]
    [InlineData("IpAddress", "aws:SourceIp", "10.0.0.0/8", false)]
    [InlineData("IpAddress", "aws:SourceIp", "fd00::/8", false)]
    [InlineData("IpAddress", "aws:SourceIp", "0.0.0.0/1", true)]
    [InlineData("IpAddress", "aws:SourceIp", "::/0", true)]
    [InlineData("StringEquals", "aws:username", "ann", false)]
    [InlineData("StringEquals", "aws:username", "${aws:username}", true)]
    [InlineData("StringLike", "aws:username", "*", true)]
    [InlineData("Null", "aws:SourceIp", "false", true)]
    [InlineData("NumericGreaterThan", "aws:userid", "0", true)]
    public void A_policy_for_everyone_is_public_unless_it_names_users_or_networks(
        string test,
        string key,
        string value,
        bool isPublic
    )
    {
        var policy = PolicyOf(Statement("Allow", "*", $$"""{"{{test}}": {"{{key}}": "{{value}}"} }"""));

        Assert.Equal(isPublic, PolicyParser.Parse(policy, null).IsPublic);
    }

    private static PublicAccessBlock RandomBlock(Random chance) => (PublicAccessBlock)chance.Next(16);

    private static string PolicyOf(params string[] statements) =>
        $$"""{"Statement":[{{string.Join(',', statements)}}]}""";

    private static string Statement(string effect, string principal, string condition = "{}") =>
        $$"""{"Effect":"{{effect}}","Principal":{"AWS":"{{principal}}"},"Action":"*","Resource":"*","Condition":{{condition}}}""";
}
