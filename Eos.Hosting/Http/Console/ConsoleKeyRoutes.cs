using Eos.Admin;
using static Eos.Host.Http.ConsoleRoutes;

namespace Eos.Host.Http;

/// <summary>The routes for credentials, keys and trust rules. None has an option that reads a node's file.</summary>
internal static class ConsoleKeyRoutes
{
    private const string Owner = "--user={user?} --team={team?}",
        Limits = "--bucket={bucket?} --prefix={prefix?} --expires={until?}";

    public static ConsoleRoute[] Credentials =>
        [
            new(Get, "credentials", "List the credentials of a user", "user credentials", "{user?}"),
            new(Post, "credentials/revoke", "Revoke the credential", "user revoke", "{user?}")
            {
                Options = "--id={credential}",
                Warning = "It stops working, and so does everything that was created with it, except keys of teams.",
            },
            new(Get, "credentials/revoke/preview", "Get what was created with a credential", "")
            {
                ExtraParameters = "{user?} {credential}",
                Handler = call => AboutCredentialAsync(call, "preview", "revoke"),
            },
            new(Post, "credentials/log-out", "Log out", "")
            {
                ExtraParameters = "{user?} {credential}",
                Warning = "The session ends. The keys, passwords and tokens that were created in it stay valid.",
                Handler = call => AboutCredentialAsync(call, "user", "end-session"),
            },
            new(Post, "credentials/revoke-all", "Revoke all credentials", "user revoke", "{user?}")
            {
                Options = "--all",
                Warning = "The password is revoked too. The user needs a new invitation.",
            },
            new(Post, "credentials/password", "Create a WebDAV password", "password new", "{label}"),
        ];

    public static ConsoleRoute[] All =>
        [
            new ConsoleRoute(Get, "s3", "List S3 access keys", "s3 key ls") { ExtraParameters = "{user?}" }.WithPages(),
            new(Post, "s3/add", "Create a key", "s3 key add") { Options = $"{Owner} {Limits}" },
            new(Post, "s3/add-read-only", "Create a read-only key", "s3 key add")
            {
                Options = $"--read-only {Owner} {Limits}",
            },
            new(Post, "s3/add-write-only", "Create a write-only key", "s3 key add")
            {
                Options = $"--write-only {Owner} {Limits}",
            },
            new(Post, "s3/add-with-policy", "Create a key with a policy", "s3 key add")
            {
                Options = $"--policy-text={{policy}} {Owner} --expires={{until?}}",
            },
            new(Post, "s3/show", "Show the secret", "s3 key show", "{id}"),
            new(Post, "s3/policy", "Show the policy", "s3 key policy", "{id}"),
            new(Post, "s3/rotate", "Replace the secret", "s3 key rotate", "{id}")
            {
                Warning = "The old secret stops working, and so do its temporary credentials and presigned URLs.",
            },
            new(Post, "s3/remove", "Remove the key", "s3 key rm", "{id}")
            {
                Warning =
                    "Clients that use this key will be denied access, and URLs presigned with it will stop working.",
            },
            new(Get, "s3/trust", "List the trust rules for web identities", "s3 trust ls")
            {
                RightOverride = AdminRight.Administrator,
            },
            new(Post, "s3/trust/add", "Add a trust rule", "s3 trust add", "{name}")
            {
                Options =
                    "--issuer={issuer} --audience={audience} --subject={subject} --policy-text={policy?} " + Owner,
                RightOverride = AdminRight.Administrator,
            },
            new(Post, "s3/trust/remove", "Remove the trust rule", "s3 trust rm", "{name}")
            {
                Warning = "The temporary credentials that it has given stop working.",
                RightOverride = AdminRight.Administrator,
            },
        ];

    private static Task AboutCredentialAsync(ConsoleCall call, string noun, string verb) =>
        call.AdministerAsync(noun, verb, call["user"], KeyValuePair.Create("id", call["credential"]));
}
