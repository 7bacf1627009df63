using System.Net;
using System.Runtime.CompilerServices;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// Uses the first discovered credential that the instance maps to a user, if the caller would otherwise be nobody. The
/// first request makes that choice.
/// </summary>
/// <param name="regular">The link without a discovered credential.</param>
/// <param name="isPreferred">Whether a discovered credential must be used, whoever the caller would be.</param>
/// <param name="isNamed">Whether the user has named the credential, so that its rejection is an error.</param>
internal sealed class DiscoveringLink(
    IRoutedLink regular,
    IReadOnlyList<GridLink> discovered,
    bool isPreferred,
    bool isNamed
) : IRoutedLink
{
    private readonly Lazy<Task<IRoutedLink>> _choice = new(() =>
        Task.Run(() => ChooseAsync(regular, discovered, isPreferred, isNamed))
    );

    public TransferSettings Transfer => regular.Transfer;

    public bool IsAnswering => regular.IsAnswering || discovered.Any(link => link.IsAnswering);

    public void Notify(string text) => regular.Notify(text);

    public async ValueTask<Claim> ProveAsync(Claim claim, CancellationToken cancel) =>
        await (await LinkForAsync(claim, cancel)).ProveAsync(claim, cancel);

    public async IAsyncEnumerable<IReply> AskAsync(IRequest request, [EnumeratorCancellation] CancellationToken cancel)
    {
        var link = await LinkForAsync(request.Head.Claim, cancel);
        await foreach (var reply in link.AskAsync(request, cancel))
            yield return reply;
    }

    public async ValueTask<Stream> ConnectAsync(DnsEndPoint dataPort, CancellationToken cancel) =>
        await (await _choice.Value.WaitAsync(cancel)).ConnectAsync(dataPort, cancel);

    public async ValueTask DisposeAsync()
    {
        await regular.DisposeAsync();
        foreach (var link in discovered)
            await link.DisposeAsync();
    }

    private static async Task<IRoutedLink> ChooseAsync(
        IRoutedLink regular,
        IReadOnlyList<GridLink> discovered,
        bool isPreferred,
        bool isNamed
    )
    {
        if (!isPreferred && !await LoginProbe.IsNobodyAsync(new EosClient(regular, Claim.Nobody)))
            return regular;

        List<string> errors = [];
        foreach (var link in discovered)
        {
            if (await LoginProbe.FindErrorAsync(new EosClient(link, Claim.Nobody), link.Credential) is not { } error)
                return link;
            errors.Add(error);
        }

        if (isPreferred || isNamed)
            throw new EosException(Errno.AccessDenied, string.Join("; ", errors));
        errors.ForEach(regular.Notify);
        return regular;
    }

    /// <summary>A token that the user gives for one command takes precedence over a discovered credential.</summary>
    private async ValueTask<IRoutedLink> LinkForAsync(Claim claim, CancellationToken cancel)
    {
        var chosen = await _choice.Value.WaitAsync(cancel);
        return claim.Token.Length == 0 || claim.Token == (chosen as GridLink)?.Credential.Text ? chosen : regular;
    }
}
