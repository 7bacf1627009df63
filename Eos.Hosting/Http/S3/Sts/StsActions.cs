using System.Security.Cryptography;
using System.Xml.Linq;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>
/// Serves one request to STS. There are no roles: a session acts as the owner of its key or trust rule, and its policy
/// can only narrow that.
/// </summary>
internal sealed class StsActions(S3Call call, AccessKeys keys, WebIdentityVerifier identities, ILogger log)
{
    private const string Capitals = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567",
        Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";

    public async Task RunAsync()
    {
        // Pages of any origin may call, because no cookie or other ambient credential counts here.
        call.SetHeader("Access-Control-Allow-Origin", "*");
        if (HttpMethods.IsOptions(call.Request.Method))
        {
            var asked = call.Request.Header("access-control-request-headers");
            call.SetHeader("Access-Control-Allow-Methods", "POST");
            call.SetHeader("Access-Control-Allow-Headers", asked is null ? null : ObjectHeaders.Encode(asked));
            return;
        }

        var body = await BufferedBody.ReadAsync(call.Http, call.Http.Request.Body, StsRequest.MaxBodyBytes, () =>
            Task.FromResult(call.UidOrNobody)
        );
        var request = new StsRequest(call.Request, body);
        var result = request.Action switch
        {
            "AssumeRole" => AssumeRole(request, await AuthenticateAsync(body)),
            "AssumeRoleWithWebIdentity" => await AssumeRoleWithWebIdentityAsync(request),
            "GetCallerIdentity" => GetCallerIdentity(await AuthenticateAsync(body)),
            var other => throw new S3Error(
                501,
                "NotImplemented",
                $"'{other}' is not supported; of STS and IAM, Eos has only AssumeRole, AssumeRoleWithWebIdentity and "
                    + "GetCallerIdentity"
            ),
        };
        await StsXml.AnswerAsync(call.Response, request.Action, result);
    }

    /// <summary>Verifies the signature, which must cover the body, so that nobody can remove the policy.</summary>
    private async Task<AccessKey> AuthenticateAsync(byte[] body)
    {
        var request = call.Request;
        if (
            request.Header("authorization") is not { } header
            || !header.StartsWith(SignatureV4.Algorithm, StringComparison.Ordinal)
        )
            throw new S3Error(403, "MissingAuthenticationToken", "the request needs a version 4 signature in a header");

        request.Headers[SignatureV4.PayloadHeader] = Convert.ToHexStringLower(SHA256.HashData(body));
        var signature = SignatureV4.OfHeader(request, header, call.Now, "sts");
        var key = await keys.FindAsync(call.Http, signature.KeyId, request.Headers);
        signature.Check(request, key.GetSigningKey(signature));
        call.Dependencies.KeyUses.Add(new(key, signature), call.Http);
        return key;
    }

    private object[] AssumeRole(StsRequest request, AccessKey key) =>
        key.SessionName is null
            ? Issue(key, request.ReadSession())
            : throw S3Error.Denied("temporary credentials cannot create others; use their access key or web identity");

    private async Task<object[]> AssumeRoleWithWebIdentityAsync(StsRequest request)
    {
        var wanted = request.ReadSession();
        var token = WebIdentityVerifier.Parse(request.WebIdentityToken);
        KeyValuePair<string, string>[] claims =
        [
            new("issuer", token.Issuer),
            new("subject", token.Subject),
            new("audiences", string.Join('\n', token.Audiences.Where(name => !name.Contains('\n')))),
            new("client", token.Azp ?? ""),
            new("role", request.RoleName),
        ];
        var rules = (
            await call.Dependencies.RootClient.AdministerAsync("s3", "trust", ["match"], claims, call.Cancel)
        ).Records;
        if (rules.IsEmpty)
            throw WebIdentityVerifier.Untrusted(token);

        await identities.VerifyAsync(token, rules[0]["keys"]!, call.Cancel);
        if (rules is not [var rule])
            throw S3Error.Denied(
                "several rules match this token; end RoleArn with one of "
                    + string.Join(", ", rules.Select(one => $"/{one["name"]}"))
            );

        var owner = await keys.OfRuleAsync(call.Http, rule, token.Subject);
        var issued = Issue(owner, wanted);
        log.LogInformation(
            "web identity accepted: rule={Rule} subject={Subject} user={User} host={Host}",
            owner.Origin.Name,
            PlainText.Quoted(token.Subject),
            call.Users.KeyOwner(owner.Uid),
            call.Http.Connection.RemoteIpAddress
        );
        return
        [
            .. issued,
            new XElement("SubjectFromWebIdentityToken", DavXml.Printable(token.Subject)),
            new XElement("Provider", token.Issuer),
        ];
    }

    private object[] GetCallerIdentity(AccessKey key) =>
        [
            new XElement("UserId", IdOf(key, key.SessionName)),
            new XElement("Account", $"{key.Uid:d12}"),
            new XElement("Arn", ArnOf(key, key.SessionName)),
        ];

    private object[] Issue(AccessKey source, (string Name, long Seconds, string Policy) wanted)
    {
        call.RequireTls();
        var end = call.Now.ToUnixTimeSeconds() + wanted.Seconds;
        var session = new SessionToken(
            "ASIA" + RandomNumberGenerator.GetString(Capitals, 16),
            RandomNumberGenerator.GetString(Letters, 40),
            wanted.Name,
            source.Scope.Expires > 0 ? Math.Min(end, source.Scope.Expires) : end,
            wanted.Policy,
            source.Origin
        );
        return
        [
            new XElement(
                "Credentials",
                new XElement("AccessKeyId", session.KeyId),
                new XElement("SecretAccessKey", session.Secret),
                new XElement("SessionToken", session.Seal(call.Dependencies.Settings.SharedKeys()[0])),
                new XElement("Expiration", S3Xml.Date(DateTimeOffset.FromUnixTimeSeconds(session.Expires)))
            ),
            new XElement(
                "AssumedRoleUser",
                new XElement("Arn", ArnOf(source, session.Name)),
                new XElement("AssumedRoleId", IdOf(source, session.Name))
            ),
        ];
    }

    private static string IdOf(AccessKey key, string? session) =>
        session is null ? $"{key.Uid}" : $"{key.Uid}:{session}";

    private string ArnOf(AccessKey key, string? session)
    {
        var name = call.Users.Accounts.TeamOfKeyUid(key.Uid)?.Name ?? call.Users.User(key.Uid);
        return session is null
            ? $"arn:aws:iam::{key.Uid:d12}:user/{name}"
            : $"arn:aws:sts::{key.Uid:d12}:assumed-role/{name}/{session}";
    }
}
