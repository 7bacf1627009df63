using System.IO.Pipelines;
using System.Net;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Streams one third-party copy through this node. The caller's local permissions are checked before the remote server
/// is contacted.
/// </summary>
internal sealed class CopyTransfer(
    NamespaceCall call,
    CopyRequest copyRequest,
    RemoteServer remote,
    CopyProgress progress
)
{
    private const int BlockSize = 256 << 10;

    public Task RunAsync(CancellationToken cancel) => copyRequest.IsPull ? PullAsync(cancel) : PushAsync(cancel);

    private async Task PullAsync(CancellationToken cancel)
    {
        await RequireWritableAsync(cancel);
        var wanted = copyRequest.Checksums.Select(sum => sum.Type).DefaultIfEmpty(ChecksumType.Adler32).First();
        using var source = await TrySendForChecksumAsync(HttpMethod.Get, wanted, cancel)
            ?? await remote.SendAsync(HttpMethod.Get, _ => { }, cancel);
        if (source.StatusCode != HttpStatusCode.OK)
            throw remote.ErrorFromResponse(source);
        var told = ChecksumsOf(source);
        if (told.Count == 0 && copyRequest.RequiresChecksum)
            told = await GetRemoteChecksumsAsync(wanted, cancel);
        VerifyChecksums(copyRequest.Checksums, told, remote.Name);
        if (told.Count == 0 && copyRequest.Checksums.Count == 0 && copyRequest.RequiresChecksum)
            throw Mismatch($"{remote.Name} reports no checksum");

        var options = new PutOptions((ulong?)source.Content.Headers.ContentLength, copyRequest.Overwrites)
        {
            Query = ContentsRequests.QueryOf(call.Request),
        };
        await BytePipe.StoreAsync(
            new(call.Client, call.Path),
            options,
            (to, ended) => ReceiveAsync(source.Content, [.. copyRequest.Checksums.Union(told)], to, ended),
            cancel
        );
    }

    private async Task RequireWritableAsync(CancellationToken cancel)
    {
        try
        {
            await call.Client.AskAsync<IFinal>(
                head => new OpenWrite(head, call.Path, null, copyRequest.Overwrites, null).AsTrial(),
                cancel
            );
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            throw HttpStatusException.MissingParent(missing);
        }
        catch (EosException there) when (there.Why == Errno.Exists)
        {
            throw new HttpStatusException(StatusCodes.Status412PreconditionFailed, there.Why, there.Message);
        }
    }

    private async Task ReceiveAsync(HttpContent body, Checksum[] expected, PipeWriter to, CancellationToken cancel)
    {
        using var sums = new ChecksumSet(expected);
        try
        {
            await using var bytes = await body.ReadAsStreamAsync(cancel);
            for (long total = 0; ; )
            {
                progress.Report(total);
                var block = to.GetMemory(BlockSize);
                var read = await bytes.ReadAsync(block, cancel);
                if (read == 0)
                    break;
                sums.Append(block.Span[..read]);
                to.Advance(read);
                await to.FlushAsync(cancel);
                total += read;
            }
        }
        catch (IOException broken)
        {
            throw remote.BadGatewayError(ErrorText.Of(broken));
        }
        VerifyChecksums(expected, [.. sums.Finish().Values], "the received data");
        progress.BeginCommit();
    }

    private async Task PushAsync(CancellationToken cancel)
    {
        await call.Client.OpenReadAsync(call.Path, cancel: cancel);
        var file = await call.Client.StatStoredAsync(call.Path, cancel);
        Checksum[] own = DigestHeader.Write(file.Checksum).Length > 0 ? [file.Checksum] : [];
        VerifyChecksums(copyRequest.Checksums, own, call.Path);
        if (!copyRequest.Overwrites)
            await RequireAbsentAsync(cancel);
        foreach (var sum in copyRequest.Checksums.Except(own))
            VerifyChecksums(
                [sum],
                [await call.Client.ComputeChecksumAsync(call.Path, sum.Type, cancel, progress)],
                call.Path
            );

        Checksum[] sums = [.. own.Union(copyRequest.Checksums)];
        using (var answer = await remote.SendAsync(HttpMethod.Put, request => PreparePut(request, file, sums), cancel))
        {
            if (!answer.IsSuccessStatusCode)
                throw remote.ErrorFromResponse(answer);
        }

        var told = sums.Length == 0 ? [] : await GetRemoteChecksumsAsync(sums[0].Type, cancel);
        VerifyChecksums(sums, told, remote.Name);
        if (copyRequest.RequiresChecksum && !told.Intersect(sums).Any())
            throw Mismatch($"{remote.Name} reports no checksum of a type that the file has here");
    }

    /// <summary>Checks with HEAD that the target is absent, since some servers ignore If-None-Match.</summary>
    private async Task RequireAbsentAsync(CancellationToken cancel)
    {
        using var there = await remote.SendAsync(HttpMethod.Head, _ => { }, cancel);
        if (there.IsSuccessStatusCode)
            throw new HttpStatusException(
                StatusCodes.Status412PreconditionFailed,
                Errno.Exists,
                $"{remote.Name} already has the file"
            );
    }

    private void PreparePut(HttpRequestMessage request, Entry file, Checksum[] sums)
    {
        request.Content = new CallbackContent(file.Size, (stream, cancel) =>
        {
            progress.Report(0);
            return call.Client.GetListedAsync(call.Path, (file.Size, file.Checksum), stream, progress, null, cancel);
        });
        request.Headers.ExpectContinue = true;
        if (sums.Length > 0)
            request.Headers.TryAddWithoutValidation("Digest", string.Join(',', sums.Select(DigestHeader.Write)));
        if (!copyRequest.Overwrites)
            request.Headers.TryAddWithoutValidation("If-None-Match", "*");
    }

    /// <summary>Gets the remote checksums, or none if HEAD is rejected, as with a presigned URL.</summary>
    private async Task<IReadOnlyList<Checksum>> GetRemoteChecksumsAsync(ChecksumType wanted, CancellationToken cancel)
    {
        using var answer = await TrySendForChecksumAsync(HttpMethod.Head, wanted, cancel);
        return answer is null ? [] : ChecksumsOf(answer);
    }

    /// <summary>
    /// Sends a request with <c>Want-Digest</c>, and returns null if it fails or takes too long. With that header,
    /// XRootD fails if it has no checksums, and does not return 404 for a missing file.
    /// </summary>
    private async Task<HttpResponseMessage?> TrySendForChecksumAsync(
        HttpMethod method,
        ChecksumType type,
        CancellationToken cancel
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(progress.BeginChecksum(copyRequest.RequiresChecksum));
        try
        {
            var answer = await remote.SendAsync(
                method,
                request => request.Headers.TryAddWithoutValidation("Want-Digest", DigestHeader.Name(type)),
                limit.Token
            );
            if (answer.IsSuccessStatusCode)
                return answer;
            answer.Dispose();
            return null;
        }
        catch (Exception e) when (e is HttpStatusException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return null;
        }
        finally
        {
            progress.EndChecksum();
        }
    }

    private IReadOnlyList<Checksum> ChecksumsOf(HttpResponseMessage answer) =>
        [
            .. from name in (string[])["Digest", "Repr-Digest"]
            where answer.Headers.NonValidated.Contains(name)
            from sum in DigestHeader.Read($"{answer.Headers.NonValidated[name]}")
                ?? throw remote.BadGatewayError($"its {name} header is malformed")
            select sum,
        ];

    /// <summary>Throws if two checksums of the same type differ. Different types are not compared.</summary>
    private static void VerifyChecksums(IReadOnlyList<Checksum> expected, IReadOnlyList<Checksum> found, string whose)
    {
        foreach (var sum in expected)
        {
            if (found.Where(other => other.Type == sum.Type && other != sum).ToList() is [var other, ..])
                throw Mismatch(
                    $"checksum mismatch: {whose} has {DigestHeader.Write(other)}, not {DigestHeader.Write(sum)}"
                );
        }
    }

    private static HttpStatusException Mismatch(string text) =>
        new(StatusCodes.Status412PreconditionFailed, Errno.Invalid, text);
}
