using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests the buckets of teams, the bucket list and the switch for public buckets.</summary>
public sealed class BucketAccessTests
{
    private const string Buckets = "/eos/dev/s3",
        Results = $"{LabInMemory.Lab}/results",
        Photos = $"{Buckets}/photos";

    private const uint Nobody = VirtualIdentity.NobodyId;

    private readonly LabInMemory _lab = new();

    public BucketAccessTests()
    {
        _lab.Run(Ann, "s3 bucket add results --team=lab");
        _lab.Mkdir(Ann, Photos, "700");
        _lab.Put(Ann, $"{Photos}/f", "644");
    }

    [Fact]
    public void A_team_bucket_is_in_the_teams_directory_and_only_members_create_it()
    {
        _lab.Run(Bob, "s3 bucket add results --team=lab");
        _lab.Mkdir(Bob, $"{LabInMemory.Lab}/notes");

        Assert.Equal(new Owner(0, Gid), _lab.OwnerOf(Results));
        Assert.True(TeamDirectory.Is(S3.RecordOf(Results)));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Cem, "s3 bucket add more --team=lab"));
        Assert.Equal(Errno.Exists, _lab.Fails(Bob, "s3 bucket add photos --team=lab"));
        Assert.Equal(Errno.Exists, _lab.Fails(Bob, "s3 bucket add notes --team=lab"));
        Assert.Equal(["photos", "results"], _lab.Eos.Ls(Buckets));
    }

    [Fact]
    public void All_members_configure_a_team_bucket_until_they_leave()
    {
        Assert.IsType<Done>(S3.Set(Bob, Results, ObjectAttributes.Versioning, "Enabled"));
        Assert.IsType<Refused>(S3.Set(Cem, Results, ObjectAttributes.Versioning, "Suspended"));

        _lab.Run(Root, "team leave lab bob");

        Assert.IsType<Refused>(S3.Set(Bob, Results, ObjectAttributes.Versioning, "Suspended"));
        Assert.Empty(Listed(Bob));
    }

    [Fact]
    public void A_leaver_loses_an_object_whose_ACL_names_its_writer()
    {
        _lab.Put(Bob, $"{Results}/f");
        var grants = NoOptions.Add(ObjectAttributes.Grants, $"{Bob}:FULL_CONTROL,{Cem}:READ");
        _lab.Eos.Must(head => new ChangeAttributes(head, $"{Results}/f", grants, "", false));
        Assert.True(S3.Gets(Bob, Results, "f"));

        _lab.Run(Root, "team leave lab bob");

        Assert.False(S3.Gets(Bob, Results, "f"));
        Assert.True(S3.Gets(Cem, Results, "f"));
    }

    [Fact]
    public void A_policy_of_a_team_bucket_lends_no_more_than_the_team_may()
    {
        _lab.Put(Bob, $"{Results}/f");
        _lab.Mkdir(Bob, $"{Results}/private", "700");
        _lab.Put(Bob, $"{Results}/private/f", "644");

        Assert.IsType<Done>(S3.Allow(Ann, Results, "arn:aws:iam:::user/cem"));

        Assert.True(S3.Gets(Cem, Results, "f"));
        Assert.False(S3.Gets(Cem, Results, "private/f"));
    }

    [Fact]
    public void The_list_follows_ownership_policies_and_grants()
    {
        Assert.Equal(["photos", "results"], Listed(Ann));
        Assert.Equal(["results"], Listed(Bob));
        Assert.Empty(Listed(Cem));

        Assert.IsType<Done>(S3.Allow(Ann, Photos, "arn:aws:iam:::group/lab"));
        Assert.IsType<Done>(S3.Set(Ann, Results, GrantRules.BucketKey, $"{Cem}:READ"));
        Assert.Equal(["photos", "results"], Listed(Bob));
        Assert.Equal(["results"], Listed(Cem));

        Assert.IsType<Done>(S3.Allow(Ann, Photos, "arn:aws:iam:::user/cem"));
        Assert.Equal(["results"], Listed(Bob));
        Assert.Equal(["photos", "results"], Listed(Cem));
        Assert.Equal(2, _lab.Eos.Rows.Scan(GranteeIndex.Name, default, default, 10).Rows.Length);
    }

    [Fact]
    public void A_link_of_root_is_listed_for_those_who_can_open_it_and_a_useless_link_is_refused()
    {
        _lab.Eos.Must(head => new MakeLink(head, $"{Buckets}/by-root", LabInMemory.Lab, false));
        var refused = _lab.Eos.Do(head => new MakeLink(head, $"{Buckets}/by-member", LabInMemory.Lab, false), Bob);

        Assert.Contains("s3 bucket add", Assert.IsType<Refused>(refused).Text);
        Assert.Equal(["by-root", "results"], Listed(Bob));
        Assert.Empty(Listed(Cem));
    }

    [Theory]
    [InlineData(0u, true)]
    [InlineData(Gid, false)]
    public void The_link_of_a_team_bucket_does_not_follow_a_link_of_a_member(uint gid, bool isServed) =>
        Assert.Equal(isServed, BucketLinks.IsServed(new(0, gid), Results, new(0, 0), "/eos/dev"));

    [Fact]
    public void Without_the_switch_a_bucket_cannot_be_made_public()
    {
        Assert.Contains(PublicBuckets.Switch, Assert.IsType<Refused>(S3.Allow(Ann, Photos, "*")).Text);
        Assert.IsType<Refused>(S3.Set(Ann, Photos, GrantRules.BucketKey, "AllUsers:READ"));
        Assert.IsType<Done>(S3.Set(Ann, Photos, GrantRules.BucketKey, "AuthenticatedUsers:READ"));
        Assert.IsType<Done>(S3.Allow(Ann, Photos, "*", "${aws:username}/*"));
    }

    [Fact]
    public void The_switch_names_what_it_publishes_and_opens_nothing_else()
    {
        _lab.Eos.Instance.AllowAnonymous();
        Assert.IsType<Done>(S3.Allow(Ann, Photos, "*", "f"));
        _lab.Put(Ann, $"{Photos}/other", "644");
        _lab.Put(Ann, $"{Results}/f");
        var grants = NoOptions.Add(ObjectAttributes.Grants, "AllUsers:READ");
        _lab.Eos.Must(head => new ChangeAttributes(head, $"{Results}/f", grants, "", false));
        _lab.Chmod(Photos, "755");
        _lab.Run(Root, "vid anonymous off");

        Assert.Contains("photos (of ann);", Assert.IsType<Refused>(_lab.Try(Root, "s3 public on")).Text);
        Assert.False(S3.Gets(Nobody, Photos, "f"));

        _lab.Run(Root, "s3 public on --yes");
        Assert.True(S3.Gets(Nobody, Photos, "f"));
        Assert.False(S3.Gets(Nobody, Photos, "other"));
        Assert.False(S3.Gets(Nobody, Results, "f"));
        Assert.Contains(_lab.Run(Ann, $"permissions who {Photos}/f").Records, row => row["kind"] == "anonymous");

        _lab.Run(Root, "s3 public off");
        Assert.False(S3.Gets(Nobody, Photos, "f"));
    }

    [Fact]
    public void The_switch_admits_only_requests_that_name_a_grant()
    {
        var book = new VidBook { RefusesAnonymous = true, AllowsPublicBuckets = true };
        var caller = new Mapped(S3.WithKey(Nobody), ClaimRules.AnonymousError);
        var head = S3.HeadFor(Nobody, new(new(Photos, S3.RecordOf(Photos).Id, "f"), S3Right.READ, ""));

        Assert.True(Admits(new OpenRead(head, $"{Photos}/f"), book));
        Assert.False(Admits(new OpenRead(head, $"{Photos}/f"), book with { AllowsPublicBuckets = false }));
        Assert.False(Admits(new OpenRead(_lab.Eos.Head(Nobody), $"{Photos}/f"), book));
        Assert.False(Admits(Request(head, "quota ls"), book));

        bool Admits(IRequest request, VidBook rules) =>
            ClaimRules.AdmitToPublicBuckets(caller, request, rules).Refusal is null;
    }

    private string[] Listed(uint uid) => [.. _lab.Run(uid, "s3 bucket ls").Records.Select(row => row["name"]!)];

    private BucketsInMemory S3 => new(_lab.Eos);
}
