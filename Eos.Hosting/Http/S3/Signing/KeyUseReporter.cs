using Eos.Admin;
using Eos.Host.Callers;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Reports to the gateway which keys are in use, because the gateway sees only their owners.</summary>
internal sealed class KeyUseReporter(S3Dependencies dependencies)
{
    private CredentialUseReporter Reporter => field ??= new(dependencies.Clock, ReportAsync);

    /// <summary>Notes that a signature was verified. The use of a session counts for its key.</summary>
    public void Add(Signer? signer, HttpContext http)
    {
        if (signer?.Key.Origin is { Subject: null, Name: var id })
            Reporter.Add(new(CredentialIds.AccessKey + id, CallerCredentials.HostOf(http.Connection.RemoteIpAddress!)));
    }

    private async Task<bool> ReportAsync(List<UsedCredential> keys)
    {
        try
        {
            await dependencies.RootClient.AdministerAsync(
                "s3",
                "key",
                ["used", .. keys.Select(key => key.Id[CredentialIds.AccessKey.Length..])],
                [new("hosts", string.Join(' ', keys.Select(key => key.Host)))],
                dependencies.Stopping
            );
            return true;
        }
        catch (Exception failure)
            when (failure is EosException or OperationCanceledException or ObjectDisposedException)
        {
            return false;
        }
    }
}
