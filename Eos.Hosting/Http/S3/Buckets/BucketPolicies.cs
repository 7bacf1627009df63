using System.Text;
using System.Text.Unicode;
using System.Xml.Linq;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Stores and returns bucket policies. Gateways enforce them.</summary>
internal static class BucketPolicies
{
    public static async Task GetAsync(S3Call call)
    {
        await call.RequireOwnerAsync();
        var text = call.Bucket[BucketPolicy.Key]
            ?? throw new S3Error(404, "NoSuchBucketPolicy", "the bucket has no policy");
        (call.Response.ContentType, call.Response.ContentLength) = (
            "application/json",
            Encoding.UTF8.GetByteCount(text)
        );
        await call.Response.WriteAsync(text, call.Cancel);
    }

    public static async Task PutAsync(S3Call call)
    {
        await call.RequireOwnerAsync();
        var bytes = await S3Xml.ReadBytesAsync(call, S3Xml.MaxSettingBytes);
        var text = Encoding.UTF8.GetString(bytes);
        try
        {
            if (bytes.Length > BucketPolicy.MaxBytes || !Utf8.IsValid(bytes))
                throw PolicyParser.Malformed($"the document must be UTF-8 and at most {BucketPolicy.MaxBytes} bytes");
            var policy = PolicyParser.Parse(text, call.Bucket.Name);
            var users = await PolicyValidator.AddSystemUsersAsync(policy, call.Users);
            if (PolicyValidator.FindErrors(policy, users).FirstOrDefault().Text is { } wrong)
                throw PolicyParser.Malformed(wrong);
        }
        catch (EosException error)
        {
            throw new S3Error(400, "MalformedPolicy", error.Message);
        }
        await BucketSettings.StoreAsync(call, call.Client, BucketPolicy.Key, text);
        call.AnswerNoContent();
    }

    public static async Task DeleteAsync(S3Call call)
    {
        await call.RequireOwnerAsync();
        await BucketSettings.StoreAsync(call, call.Client, BucketPolicy.Key, "");
        call.AnswerNoContent();
    }

    public static async Task GetStatusAsync(S3Call call)
    {
        await call.RequireOwnerAsync();
        await call.AnswerAsync("PolicyStatus", new XElement("IsPublic", IsPublic(call.Bucket.Record)));
    }

    public static bool IsPublic(DirectoryRecord bucket) =>
        (BucketPolicy.Of(bucket) is { IsPublic: true } && !bucket.Has(PublicAccessBlock.RestrictPublicBuckets))
        || (
            GrantRules.ArePublic(bucket.Attributes.GetValueOrDefault(GrantRules.BucketKey, ""))
            && !bucket.Has(PublicAccessBlock.IgnorePublicAcls)
        );
}
