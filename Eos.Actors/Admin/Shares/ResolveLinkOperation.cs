using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>share link</c>, which gives the HTTP endpoint the share of a <c>code</c>, with its token and password
/// hash. With the <c>name</c> of a new file, it instead returns the path, the token and the bytes left for an upload.
/// </summary>
internal sealed class ResolveLinkOperation(AdminFacts admin, OperationFacts facts) : ShareOperation(admin, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (ShareLinks.Verify(Admin.Option("code"), Facts) is not { } share)
            return Refuse(ShareLinks.Invalid);
        var state = await FindStateAsync(share);
        if (state.Path is not { } path)
            return Refuse(ShareLinks.Invalid);
        if (Admin.Has("name"))
            return await PlanUploadAsync(share, path, Admin.Option("name"));

        var record = RecordOf(share, state).Add("token", ShareLinks.TokenOf(share, Facts));
        return new Report(Op, [record.Add("hash", share.PasswordHash)], []);
    }

    private async Task<IFinal> PlanUploadAsync(Share share, EosPath directory, string name)
    {
        var (found, end) = await StatEntryAsync(directory);
        if (!share.IsUpload || found is not FoundDirectory { Counts: var counts })
            return end ?? Refuse(ShareLinks.Invalid);

        // An error for a name in use would tell the sender what the directory contains.
        if ((await StatEntryAsync(directory.Child(name))).End is null)
        {
            var extension = name.IndexOf('.', StringComparison.Ordinal);
            name = name.Insert(extension < 0 ? name.Length : extension, $"-{Passwords.DigestOf($"{Op}")[..8]}");
        }

        var path = $"{directory.Child(name)}";
        var record = AdminRecord
            .Empty.Add("path", path)
            .Add("token", ShareLinks.UploadTokenOf(share, path, Facts))
            .Add("left", share.BytesLeft(ShareLink.UsageOf(counts.Files, counts.Bytes)));
        return new Report(Op, [record], []);
    }
}
